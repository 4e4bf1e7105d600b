import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('backup', { sampleSize: 4, usesCluster: true });
