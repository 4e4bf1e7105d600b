import { isObject } from '../../../../engine/helpers';
import type { MapView } from '../../../../webview/protocol/recoveryMap';
import type { ContextRecovery } from '../../../services/recovery/contextRecovery';
import { parseListMessage, unfilteredList } from '../../../ui/listView';
import { buildMapView, type MapState } from './buildMapView';
import { listContextActions, listStreamActions, stopSimulationAction, type MapAction } from './mapActions';
import { findEntry, findPageOf } from './mapEntries';

/** The state of one Recovery map. It does not depend on VS Code. */
export class RecoveryMap {
  private readonly state: MapState = { list: unfilteredList, revealCount: 0 };

  constructor(
    private readonly recovery: ContextRecovery,
    private readonly runAction: (action: MapAction) => Promise<unknown>,
  ) {}

  buildView(): MapView {
    return buildMapView(this.recovery, this.state);
  }

  /** Selects a stream and turns to its page. */
  reveal(stream: string): void {
    const { report } = this.recovery.shown;
    if (report !== undefined) this.state.list = findPageOf(report, stream);
    this.state.selectedStream = stream;
    this.state.revealCount += 1;
  }

  /** Handles a message from the page. Ignores a malformed message, and an action that the map no longer offers. */
  async handleMessage(message: unknown): Promise<void> {
    if (!isObject(message)) return;
    const { kind, id, isLost, action } = message;
    if (kind === 'list') {
      this.state.list = parseListMessage(message) ?? this.state.list;
    } else if (kind === 'stream' && typeof id === 'string') {
      this.state.selectedStream = id === this.state.selectedStream ? undefined : id;
    } else if (kind === 'server' && typeof id === 'string' && typeof isLost === 'boolean') {
      const others = this.recovery.selectedServers.filter((name) => name !== id);
      // The streams that the loss affects move to the first page.
      this.state.list = { ...this.state.list, page: 0 };
      await this.recovery.simulateLoss(isLost ? [...others, id] : others);
    } else if (kind === 'action' && (id === undefined || typeof id === 'string')) {
      const offered = this.listActions(id).find(({ name }) => name === action);
      if (offered !== undefined) await this.runAction(offered);
    }
  }

  private listActions(stream: string | undefined): MapAction[] {
    const { shown } = this.recovery;
    if (stream === undefined) return [stopSimulationAction, ...listContextActions(shown)];
    const entry = shown.report && findEntry(shown.report, stream);
    return entry === undefined ? [] : listStreamActions(entry, shown);
  }
}
