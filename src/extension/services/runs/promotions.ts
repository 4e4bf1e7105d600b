import type { CancellationToken, Memento } from 'vscode';
import {
  inspectMirror,
  promoteMirror,
  type MirrorOnServer,
  type RestoreResult,
  type SeenMirror,
  type MirrorPromotionOptions,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { Runner } from './runner';
import type { ResolveSettings, Transfers } from './transfers';

const storageKey = 'jetstream.promotions';

/** A mirror that replaced its origin, with its state before the promotion. */
export interface PastPromotion {
  context: string;
  /** Name of the promoted stream. */
  as: string;
  mirror: SeenMirror;
}

/** Promotes mirrors to replace lost streams. */
export class Promotions {
  /** @param memento Stores the information needed for failback, which the servers no longer have after a promotion. */
  constructor(
    private readonly runner: Runner,
    private readonly transfers: Transfers,
    private readonly resolve: ResolveSettings,
    private readonly memento: Memento,
    private readonly configurationFolderOf: (context: string) => string,
  ) {}

  /**
   * Inspects a mirror and its origin.
   *
   * @throws BackupError if the stream is not a mirror or cannot be read.
   */
  async inspectMirror(context: string, stream: string, token?: CancellationToken): Promise<MirrorOnServer> {
    const settings = await this.resolve(context);
    const title = t('Checking mirror {0} in {1}', stream, context);
    const request = { settings, stream, findConfigurationFolder: () => this.configurationFolderOf(context) };
    return await this.runner.run(title, (ctx) => inspectMirror(request, ctx), token);
  }

  /**
   * Promotes a mirror, either in place or by copying it.
   *
   * @throws BackupError as for `decidePromotion`, and if the operation cannot start.
   */
  async promote(
    permit: WritePermit,
    mirror: MirrorOnServer,
    options: MirrorPromotionOptions,
    token?: CancellationToken,
  ): Promise<RestoreResult> {
    const title = t('Promoting mirror {0} in {1}', mirror.name, permit.context);
    return await this.transfers.runRestore(permit, { title, token }, (target, ctx) =>
      promoteMirror({ ...options, ...target, mirror }, ctx),
    );
  }

  /** Returns the promotions that this VS Code installation has recorded for a context, newest first. */
  past(context: string): PastPromotion[] {
    return this.memento.get<PastPromotion[]>(storageKey, []).filter((each) => each.context === context);
  }

  /** Records a promotion for failback. Never throws, because the promotion has already succeeded. */
  async recordPromotion(promotion: PastPromotion): Promise<void> {
    const { context, as } = promotion;
    const others = this.memento.get<PastPromotion[]>(storageKey, []);
    const mirror: MirrorOnServer = { ...promotion.mirror };
    delete mirror.server;
    const all = [{ ...promotion, mirror }, ...others.filter((each) => each.context !== context || each.as !== as)];
    await Promise.resolve(this.memento.update(storageKey, all)).catch(() => undefined);
  }
}
