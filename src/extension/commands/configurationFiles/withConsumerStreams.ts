import { Range, workspace, WorkspaceEdit } from 'vscode';
import { BackupError, withStreamName } from '../../../engine';
import { escapeInvisible, traitsOf } from '../../../engine/helpers';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { runPromptSteps, type PickStep } from '../../ui/questions/ask';

/** Stream names by the absolute path of a consumer file. */
export type ConsumerStreams = Record<string, string>;

interface FileProblem {
  file?: string;
  /** The streams that a consumer file may belong to, if its stream is ambiguous. */
  candidates?: string[];
}

/**
 * Creates a plan or comparison. If the stream of any consumer file is ambiguous, prompts for it and creates the result
 * again with the answers. Returns undefined if the user cancels.
 */
export async function withConsumerStreams<Result extends { problems: readonly FileProblem[] }>(
  create: (consumerStreams: ConsumerStreams) => Promise<Result>,
): Promise<{ result: Result; consumerStreams: ConsumerStreams } | undefined> {
  const result = await create({});
  const answers = new Map<string, string>();
  const steps = result.problems.flatMap(({ file, candidates = [] }): PickStep<string | null> | [] =>
    file === undefined || candidates.length === 0
      ? []
      : {
          kind: 'pick',
          prompt: t('Which stream does {0} belong to?', workspace.asRelativePath(file)),
          choices: [
            ...candidates.map((stream) => ({ label: escapeInvisible(stream), value: stream })),
            { label: t('Skip This File'), value: null },
          ],
          apply: (stream) => (stream === null ? answers.delete(file) : answers.set(file, stream)),
        },
  );
  if (!(await runPromptSteps(t('Stream of a consumer file'), () => steps))) return undefined;
  const consumerStreams = Object.fromEntries(answers);
  return { result: answers.size === 0 ? result : await create(consumerStreams), consumerStreams };
}

/** Offers to write the answers into their files, where the Contexts view and the command-line tool can read them. */
export function offerToRecordStreams(consumerStreams: ConsumerStreams, notifier: Notifier): void {
  const answers = Object.entries(consumerStreams).filter(([file]) => traitsOf(file).isOnDisk);
  const [first] = answers;
  if (first === undefined) return;
  const files = answers.length === 1 ? workspace.asRelativePath(first[0]) : countOf(answers.length, 'file');
  notifier.info(t('Remember the stream by adding "stream_name" to {0}?', files), {
    title: t('Add Stream Name'),
    run: async () => {
      for (const [file, stream] of answers) await recordStream(file, stream);
    },
  });
}

/** Edits the file's document, so that the edit can be undone. A document with other edits is left unsaved. */
async function recordStream(file: string, stream: string): Promise<void> {
  const document = await workspace.openTextDocument(file);
  const hadEdits = document.isDirty;
  const edit = new WorkspaceEdit();
  edit.replace(document.uri, new Range(0, 0, document.lineCount, 0), withStreamName(document.getText(), stream));
  if ((await workspace.applyEdit(edit)) && (hadEdits || !document.isDirty || (await document.save()))) return;
  throw new BackupError('fileAccess', t('Could not add "stream_name" to {0}. Check that it is writable.', file));
}
