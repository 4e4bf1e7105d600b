import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('backup', { sampleSize: 3, usesCluster: true });
