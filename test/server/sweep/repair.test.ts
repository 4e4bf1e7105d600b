import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('repair', { sampleSize: 6, usesCluster: true });
