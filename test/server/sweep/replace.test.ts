import { describeSweep } from '../../support/sweep/describeSweep';

describeSweep('replace', { sampleSize: 6, usesCluster: true });
