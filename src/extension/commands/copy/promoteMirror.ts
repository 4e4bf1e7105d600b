import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { Promotions } from '../../services/runs/promotions';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  asRawOptions,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readRequiredString,
  rejectUnknownOptions,
} from '../options/readOptions';
import type { PromotionPrompts } from './promotionPrompts';

const knownOptions = ['context', 'stream', 'as', 'subjects', 'confirm', 'assumeLost', 'confirmContext'];

/** Creates the command that promotes the mirror of a lost stream and guides the user through failback. */
export function createPromoteMirrorCommand(
  promotions: Promotions,
  guard: ContextGuard,
  prompts: PromotionPrompts,
): Command<'promoteMirror'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, knownOptions);
      const raw = asRawOptions(options);
      const context = readRequiredString(raw, 'context');
      const stream = readRequiredString(raw, 'stream');
      const permit = readPermit(guard, options);
      const token = readToken(options);
      const subjects = readOptionalStrings(raw, 'subjects');
      const mirror = await promotions.inspectMirror(context, stream, token);
      const request = {
        as: readOptionalString(raw, 'as') ?? mirror.origin,
        confirmed: readOptionalStrings(raw, 'confirm') ?? [],
        assumeLost: readOptionalStrings(raw, 'assumeLost') ?? [],
        ...(subjects === undefined ? {} : { subjects }),
      };
      return await promotions.promote(permit, mirror, request, token);
    },
    prompt: (selection) => prompts.promote(selection),
  };
}
