import type { CancellationToken } from 'vscode';
import {
  planPointInTime,
  rollBackToPoint,
  type PointInTimePlan,
  type PointInTimeRequest,
  type RollBackRequest,
  type RollBackResult,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { Runner } from './runner';
import type { Transfers } from './transfers';

export type RollbackPoint = Pick<PointInTimeRequest, 'stream' | 'until'>;

/** Rolls live streams back to a point in time using this window's settings, and shows progress. */
export class Rollbacks {
  constructor(
    private readonly transfers: Transfers,
    private readonly runner: Runner,
  ) {}

  async plan(context: string, point: RollbackPoint): Promise<PointInTimePlan> {
    const request = { ...point, ...(await this.transfers.buildRestoreTarget(context)) };
    const title = t('Counting the messages of {0} in {1}', point.stream, context);
    return await this.runner.run(title, (signal) => planPointInTime(request, signal));
  }

  async run(
    permit: WritePermit,
    request: RollbackPoint & Pick<RollBackRequest, 'confirmed' | 'maxDropped' | 'server'>,
    token?: CancellationToken,
  ): Promise<RollBackResult> {
    const title = t('Rolling back {0} in {1}', request.stream, permit.context);
    return await this.transfers.runRestore(permit, { title, token }, (target, signal) =>
      rollBackToPoint({ ...request, ...target }, signal),
    );
  }
}
