import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('restore', { sampleSize: 3 });
