import { contextFolderIn } from '../../../../backupSet/layout/names';
import { mayBeSameDeployment, type Deployment } from '../../../../catalog/judgement/deployment';
import type { StreamObservation } from '../../../../catalog/judgement/records';
import { readHistory } from '../../../../catalog/logs/historyLog';
import { decodeSample } from '../../../../catalog/streamSample';
import type { StreamInfo } from '../../../../model';
import type { RestoreRequest } from '../restorePlan';

/** The restores and merges that the catalog records for a server. They are read on first use, because most plans need none. */
export class FinishedRestores {
  private byStream: Promise<Map<string, StreamObservation[]>> | undefined;

  /** @param readObservations Returns the records of the catalog. */
  constructor(
    private readonly target: Deployment,
    private readonly readObservations: () => Promise<StreamObservation[]> | StreamObservation[],
  ) {}

  /**
   * Returns whether a stream can be the result of a finished restore. One that ends before that result was restored again.
   *
   * @param since Earliest time of that restore, in milliseconds since 1970.
   */
  async includes({ config, state }: StreamInfo, since: number): Promise<boolean> {
    const recorded = (await (this.byStream ??= this.read())).get(config.name) ?? [];
    return recorded.some(
      ({ time, sample }) => time >= since && sample && state.lastSeq >= BigInt(decodeSample(sample).lastSeq),
    );
  }

  private async read(): Promise<Map<string, StreamObservation[]>> {
    const finished = (await this.readObservations()).filter(
      ({ isRestored, merge, target }) => (isRestored ?? merge) && mayBeSameDeployment(this.target, target),
    );
    return Map.groupBy(finished, ({ stream }) => stream);
  }
}

/**
 * Reads the records in the locations of a restore. Treats a location that cannot be read as one without records.
 *
 * @param backedUpContext The context that took the backup. A restore is recorded there too.
 */
export async function readKnownObservations(
  { safetyFolder, otherLocations = [], settings }: RestoreRequest,
  backedUpContext = settings.context,
): Promise<StreamObservation[]> {
  const contexts = [...new Set([settings.context, backedUpContext])];
  const reads = [...new Set([safetyFolder ?? [], otherLocations].flat())].flatMap((location) =>
    contexts.map((context) => readHistory(contextFolderIn(location, context), context).catch(() => undefined)),
  );
  return (await Promise.all(reads)).flatMap((log) => log?.observations ?? []);
}
