import { Uri, workspace } from 'vscode';
import { BackupError, type JsonObject, type JsonValue } from '../../../engine';
import { isObject, JsoncSyntaxError, parseJsonc, RepeatedNameError } from '../../../engine/helpers';
import type { Drafts } from '../../services/documents/drafts';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';

/**
 * Creates a plan from a draft and lets the user decide on it.
 *
 * @param isLatest Called when the plan is ready. Returns false if the draft has been planned again since, in which case
 * this plan must not be offered.
 * @returns Whether the plan was applied, in which case the draft is no longer needed.
 */
export type DraftPlanner = (request: JsonObject, content: JsonObject, isLatest: () => boolean) => Promise<boolean>;

/**
 * Creates the command that turns a draft into a plan. It runs on *Save*, from the CodeLens above the draft,
 * and from the editor title button.
 */
export function createPlanChangeCommand(drafts: Pick<Drafts, 'find' | 'close'>, planDraft: DraftPlanner): RowCommand {
  const latestPlanByDraft = new Map<string, symbol>();
  return async ({ draft }) => {
    const uri = draft === undefined ? undefined : Uri.parse(draft, true);
    const draftEntry = uri && drafts.find(uri);
    if (uri === undefined || draftEntry === undefined)
      throw new BackupError(
        'internal',
        t('This draft is no longer available. Run the command again to create a new one.'),
      );
    const key = uri.toString();
    const planId = Symbol();
    latestPlanByDraft.set(key, planId);
    const isLatest = () => latestPlanByDraft.get(key) === planId;
    if (await planDraft(draftEntry.request, await readDraft(uri), isLatest)) await drafts.close(uri);
  };
}

/**
 * Parses the content of a draft.
 *
 * @throws BackupError `invalidOption` if the content is not a JSON object. For a syntax error, the message includes the
 * position.
 */
async function readDraft(uri: Uri): Promise<JsonObject> {
  const document = await workspace.openTextDocument(uri);
  let content: JsonValue;
  try {
    content = parseJsonc(document.getText());
  } catch (error) {
    if (!(error instanceof JsoncSyntaxError || error instanceof RepeatedNameError)) throw error;
    const { line, character } = document.positionAt(error.offset);
    const location = t('line {0}, column {1}', line + 1, character + 1);
    const text =
      error instanceof RepeatedNameError
        ? t('The document has {0} ({1}). Fix it, then try again.', error.what, location)
        : t('The document is not valid JSON ({0}). Fix it, then try again.', location);
    throw new BackupError('invalidOption', text, { cause: error });
  }
  if (isObject(content)) return content;
  throw new BackupError('invalidOption', t('The document must be an object with stream configuration fields.'));
}
