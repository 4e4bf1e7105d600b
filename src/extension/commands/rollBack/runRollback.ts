import type { CancellationToken } from 'vscode';
import { rollBackToPoint, type RollBackRequest, type RollBackResult } from '../../../engine';
import type { WritePermit } from '../../services/contexts/contextGuard';
import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';

export type RollbackPoint = Pick<RollBackRequest, 'stream' | 'until'>;

export async function runRollback(
  transfers: Transfers,
  permit: WritePermit,
  request: RollbackPoint & Pick<RollBackRequest, 'confirmed' | 'maxDropped' | 'server'>,
  token?: CancellationToken,
): Promise<RollBackResult> {
  const title = t('Rolling back {0} in {1}', request.stream, permit.context);
  return await transfers.runRestore(permit, { title, token }, (target, ctx) =>
    rollBackToPoint({ ...request, ...target }, ctx),
  );
}
