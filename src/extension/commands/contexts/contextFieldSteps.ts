import { workspace } from 'vscode';
import {
  checkContextFile,
  isBackupError,
  reasonOf,
  resolveContext,
  toBackupError,
  type ContextFile,
} from '../../../engine';
import { expandUserPath } from '../../../engine/helpers';
import { pathBaseOf } from '../../services/settings';
import { t } from '../../ui/l10n';
import type { TextStep } from '../../ui/questions/ask';
import type { ContextDraft } from './contextDraft';

/**
 * Creates a text step for a field. Errors refer to the field by its name in the file, so the prompt includes that name
 * if it differs from the title.
 */
export function createTextStep(
  draft: ContextDraft,
  field: string,
  title: string,
  overrides: Partial<TextStep> = {},
): TextStep {
  const apply = (value: string) => (draft.file[field] = value);
  const prompt = title.toLowerCase() === field ? title : `${title} ("${field}")`;
  return { kind: 'text', prompt, value: draft.text(field), apply, ...overrides };
}

/**
 * Creates a step for a file path or a reference such as `op://`.
 *
 * @param pairedField The field that must also be set for this field to be used.
 */
export function createFileStep(
  draft: ContextDraft,
  field: string,
  prompt: string,
  placeholder: string,
  pairedField?: string,
): TextStep {
  const validate = (path: string) =>
    validateRequired(path) ??
    validateResolvable(draft, { [field]: path, ...(pairedField === undefined ? {} : { [pairedField]: path }) });
  // A context is shared with other windows and the NATS CLI, which do not know VS Code's variables.
  const expand = (path: string) =>
    path.startsWith('${') ? expandUserPath(path, pathBaseOf(workspace.workspaceFolders?.[0])) : path;
  const apply = (path: string) => (draft.file[field] = expand(path));
  return createTextStep(draft, field, prompt, {
    file: true,
    placeholder,
    validate: (path) => validate(expand(path)),
    apply,
  });
}

export function validateRequired(value: string): string | undefined {
  return value === '' ? t('This field is required.') : undefined;
}

export function validateContextFields(draft: ContextDraft, file: ContextFile): string | undefined {
  try {
    checkContextFile(file, draft.name);
    return undefined;
  } catch (error) {
    return reasonOf(toBackupError(error));
  }
}

/**
 * Checks that the credentials or files that the fields refer to are readable and of the right type, without running any
 * credential program. Returns the error message, if any.
 */
export async function validateResolvable(draft: ContextDraft, file: ContextFile): Promise<string | undefined> {
  try {
    await resolveContext(draft.name, file);
    return undefined;
  } catch (error) {
    return isBackupError(error) && error.option === 'allowPrograms' ? undefined : reasonOf(toBackupError(error));
  }
}
