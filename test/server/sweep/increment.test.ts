import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('increment', { sampleSize: 3 });
