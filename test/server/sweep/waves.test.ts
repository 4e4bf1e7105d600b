import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('waves', { sampleSize: 4, faults: ['a kill'] });
