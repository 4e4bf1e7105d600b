import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('busyRepair', { sampleSize: 6, faults: ['Ctrl-C', 'a kill'] });
