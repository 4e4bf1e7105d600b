import { relative } from 'node:path';
import { describeQuantities, type ComparisonProblem, type EntityName, type LiveComparison } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { countOf, formatFirstNames, formatItemName } from '../../ui/format';
import { t } from '../../ui/l10n';
import { formatFieldValue } from '../../ui/texts/formatFieldValue';

/** Maximum number of differences that the dialog lists. */
const maxListedChanges = 8;

/** Builds the dialog that lists the values that would be overwritten, because it covers their diffs. */
export function buildOverwriteQuestion(
  { context, directory }: { context: string; directory: string },
  pairs: LiveComparison['pairs'],
  problems: readonly ComparisonProblem[],
  newItems: readonly EntityName[],
): { question: string; detail: string } {
  const lines = [
    ...pairs.flatMap(({ compared }) =>
      compared.changes.map((change) => {
        const [inFile, onServer] = describeQuantities(compared.kind, change) ?? [
          formatFieldValue(change.from),
          formatFieldValue(change.to),
        ];
        return t(
          '{0}: {1} is {2} in the file and {3} on the server.',
          formatItemName(compared),
          change.field,
          inFile,
          onServer,
        );
      }),
    ),
    ...problems.map(({ file = '' }) => t('{0} could not be compared with the server.', relative(directory, file))),
  ];
  const omitted = lines.length - maxListedChanges;
  const newNames = escapeInvisible(formatFirstNames(newItems.map(formatItemName), maxListedChanges));
  return {
    question:
      pairs.length === 0
        ? t('Overwrite the files with the configuration of {0}?', context)
        : t('Overwrite {0} with the configuration of {1}?', countOf(pairs.length, 'file'), context),
    detail: [
      ...lines.slice(0, maxListedChanges).map(escapeInvisible),
      ...(omitted > 0 ? [t('… and {0} more', omitted)] : []),
      ...(newItems.length > 0
        ? ['', t('The export also adds {0}, for {1}.', countOf(newItems.length, 'file'), newNames)]
        : []),
      '',
      t('Edits that were not applied are replaced. A copy of each overwritten file is kept in the "undo" folder.'),
    ].join('\n'),
  };
}
