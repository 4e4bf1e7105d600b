import type { PlannedStream } from '../../../engine';
import { escapeInvisible, inParallel } from '../../../engine/helpers';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { formatFirstNames, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';

const maxConcurrentListings = 8;
const maxNames = 3;

/**
 * Returns the sentences about what replaces would remove beyond their plans, because a review can stay open for hours. A stream that
 * is replaced only if it is still empty checks that itself.
 */
export async function describeLateEffects(
  access: Pick<ContextAccess, 'listStreams' | 'readRestoredStream'>,
  context: string,
  streams: readonly PlannedStream[],
): Promise<string[]> {
  const originals = new Map(
    streams.flatMap(({ name, action, replaces, emptyOriginal }) =>
      action === 'replace' && replaces && !emptyOriginal ? [[name, replaces] as const] : [],
    ),
  );
  if (originals.size === 0) return [];
  const changes = await inParallel(
    await access.listStreams(context),
    maxConcurrentListings,
    async ({ config: { name }, state }) => {
      const original = originals.get(name);
      if (original === undefined) return {};
      const { consumers = [] } = state.consumerCount === 0 ? {} : await access.readRestoredStream(context, name);
      const added = consumers.filter(
        (each) => each.config.durable_name !== undefined && !original.consumers.includes(each.name),
      );
      return {
        grown: original.state.lastSeq === state.lastSeq ? [] : [name],
        added: added.map((each) => `${name}/${each.name}`),
      };
    },
  );
  const grown = changes.flatMap((each) => each.grown ?? []);
  const added = changes.flatMap((each) => each.added ?? []);
  return [
    grown.length === 0
      ? []
      : t(
          'More messages will be lost than the review shows, because new ones arrived in {0}.',
          formatStreamNameOrCount(grown),
        ),
    added.length === 0
      ? []
      : t('Consumers that were created after the review will be deleted too: {0}.', formatFirstNames(added, maxNames)),
  ]
    .flat()
    .map(escapeInvisible);
}
