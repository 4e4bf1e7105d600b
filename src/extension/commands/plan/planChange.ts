import { Uri, workspace } from 'vscode';
import {
  BackupError,
  isObject,
  JsoncSyntaxError,
  parseJsonc,
  RepeatedNameError,
  type JsonObject,
  type JsonValue,
} from '../../../engine';
import type { DraftKind, Drafts } from '../../services/documents/drafts';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';

/**
 * Plans what a draft says, and lets decide on it.
 *
 * @param isLatest asked when the plan is there: where the draft was planned again meanwhile, nobody is to decide on this one
 * @returns whether it was carried out: the draft has done its work then
 */
export type PlanDraft = (request: JsonObject, content: JsonObject, isLatest: () => boolean) => Promise<boolean>;

/** The way from every kind of draft to its plan: by *Save*, by the command above it, or by the button in its title. */
export function planChange(
  drafts: Pick<Drafts, 'find' | 'close'>,
  planners: Readonly<Record<DraftKind, PlanDraft>>,
): RowCommand {
  const latest = new Map<string, symbol>();
  return async ({ draft }) => {
    const uri = draft === undefined ? undefined : Uri.parse(draft, true);
    const found = uri && drafts.find(uri);
    if (uri === undefined || found === undefined)
      throw new BackupError('internal', t('This draft is not known any more. Begin it again.'));
    const [key, plan] = [uri.toString(), Symbol()];
    latest.set(key, plan);
    const isLatest = () => latest.get(key) === plan;
    if (await planners[found.kind](found.request, await readDraft(uri), isLatest)) await drafts.close(uri);
  };
}

/** What a draft says. @throws BackupError `invalidOption` that names the place where it is no JSON object */
async function readDraft(uri: Uri): Promise<JsonObject> {
  const document = await workspace.openTextDocument(uri);
  let content: JsonValue;
  try {
    content = parseJsonc(document.getText());
  } catch (error) {
    if (!(error instanceof JsoncSyntaxError || error instanceof RepeatedNameError)) throw error;
    const { line, character } = document.positionAt(error.offset);
    const place = t('line {0}, column {1}', line + 1, character + 1);
    const text =
      error instanceof RepeatedNameError
        ? t('The document has {0} ({1}). Mend it, then plan it again.', error.what, place)
        : t('The document is not JSON ({0}). Mend it, then plan it again.', place);
    throw new BackupError('invalidOption', text, { cause: error });
  }
  if (isObject(content)) return content;
  throw new BackupError('invalidOption', t('The document must be an object with fields of a stream configuration.'));
}
