import { LanguageModelTextPart, LanguageModelToolResult, lm, workspace, type Disposable } from 'vscode';
import { BackupError } from '../../engine';
import type { JetStreamVerbs } from '../api';
import type { RawOptions } from '../commands/options/readOptions';
import { Disposables } from '../services/disposables';
import { t } from '../ui/l10n';
import { sanitizeLine } from '../ui/sanitize';
import { formatToolResult } from './formatToolResult';
import { createTools, type ToolServices } from './tools';

/** Registers the read-only language model tools. They work only in a trusted workspace. */
export function registerTools(api: JetStreamVerbs, services: ToolServices): Disposable {
  const registrations = new Disposables();
  // Some editors that are derived from VS Code lack this API, although their version includes it.
  if ((lm as Partial<typeof lm> | undefined)?.registerTool === undefined) return registrations;
  for (const [name, tool] of Object.entries(createTools(api, services))) {
    registrations.add(
      lm.registerTool<RawOptions>(name, {
        prepareInvocation: ({ input }) => ({ invocationMessage: sanitizeLine(tool.title(input)) }),
        invoke: async ({ input }, token) => {
          if (!workspace.isTrusted) {
            throw new BackupError('notSupported', t('Agents can use the JetStream tools only in a trusted workspace.'));
          }
          return new LanguageModelToolResult([
            new LanguageModelTextPart(formatToolResult(await tool.answer(input, token))),
          ]);
        },
      }),
    );
  }
  return registrations;
}
