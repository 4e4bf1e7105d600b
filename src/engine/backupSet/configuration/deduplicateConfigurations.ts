import { basename, dirname } from 'node:path';
import { diffConfigurations } from '../../config/fields/differences';
import { entityKey } from '../../config/names/entityKey';
import { ConfigurationError } from '../../config/text/configurationError';
import { findEffectiveChanges, newestServerDefaults } from '../../config/verdict/formatToMatch';
import type { Advice } from '../../nextStep';
import { EventLoopYielder, groupYielding } from '../../util/async/eventLoopYielder';
import type { ConfigurationProblem, FoundConfiguration, SourceConfiguration } from './configurationSource';

/**
 * Selects one configuration per stream and consumer, sorted by stream name with each stream before its consumers. A
 * standalone configuration file takes precedence over a manifest or the metadata next to an archive. Two such files are
 * ambiguous unless they are in different folders and have the same configuration. If they are ambiguous, neither is
 * used and the reported problem names both. Yields to the event loop periodically.
 *
 * @param inputKind Use `sources` if the configurations come from separate sources that the user selected. Standalone files
 * then have no precedence.
 */
export async function deduplicateConfigurations(
  found: readonly FoundConfiguration[],
  inputKind: 'files' | 'sources' = 'files',
): Promise<{
  configurations: SourceConfiguration[];
  problems: ConfigurationProblem[];
  warnings: Advice[];
}> {
  const groups = await groupYielding(found, entityKey);
  const yielder = new EventLoopYielder();
  const configurations: SourceConfiguration[] = [];
  const problems: ConfigurationProblem[] = [];
  const warnings: Advice[] = [];
  for (const key of [...groups.keys()].sort()) {
    await yielder.yieldIfDue();
    const all = groups.get(key) ?? [];
    const files = all.filter(({ form }) => inputKind === 'files' && isStandaloneFile(form));
    const [first, ...others] = files.length > 0 ? files : all;
    if (first === undefined) continue;
    const other = others.find((each) => !isEquivalentCopy(first, each));
    if (other === undefined) configurations.push(withoutLine(first));
    else problems.push(createDuplicateProblem(first, other, others.length - 1));
    if (other === undefined && files.length > 0) warnings.push(...all.flatMap((each) => warnIfOverruled(each, first)));
  }
  return { configurations, problems, warnings };
}

/** Returns whether this form is a standalone configuration file. */
export function isStandaloneFile(form: SourceConfiguration['form']): boolean {
  return form === 'plain' || form === 'wrapped' || form === 'envelope';
}

/** Warns if saved stream or consumer info disagrees with the file that takes precedence. */
function warnIfOverruled({ kind, form, file, config }: FoundConfiguration, used: FoundConfiguration): Advice[] {
  if (form !== 'backupJson') return [];
  const fields = findEffectiveChanges(kind, config, used.config, newestServerDefaults).map(({ field }) => field);
  if (fields.length === 0) return [];
  return [
    {
      text: `${file} is ignored, because ${used.file} defines the same ${kind}. They differ in ${fields.join(', ')}. Make your edits in ${basename(used.file)}.`,
    },
  ];
}

function isEquivalentCopy(a: FoundConfiguration, b: FoundConfiguration): boolean {
  const areSeparate = dirname(a.file) !== dirname(b.file) || a.file === b.file;
  return areSeparate && diffConfigurations(a.config, b.config).length === 0;
}

function createDuplicateProblem(
  first: FoundConfiguration,
  { file, line }: FoundConfiguration,
  otherDuplicateCount: number,
): ConfigurationProblem {
  const what =
    first.kind === 'stream' ? `stream ${first.stream}` : `consumer ${first.consumer} of stream ${first.stream}`;
  const rest = otherDuplicateCount === 0 ? '' : ` (and ${otherDuplicateCount} more)`;
  const text =
    `defines ${what}, which is also defined in ${first.file}${rest}. ` +
    `Keep only the file you want, or select only its folder.`;
  return {
    file,
    ...(line === undefined ? {} : { line }),
    defines: { stream: first.stream, ...(first.kind === 'consumer' && { consumer: first.consumer }) },
    error: new ConfigurationError('notABackup', file, text, line),
  };
}

function withoutLine(found: FoundConfiguration): SourceConfiguration {
  const configuration = { ...found };
  delete configuration.line;
  return configuration;
}
