import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('repair', { sampleSize: 4, usesCluster: true });
