import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('apply', { sampleSize: 3 });
