import type { Services } from '../../createServices';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readRequiredString,
} from '../options/readOptions';
import type { PromotionPrompts } from './promotionPrompts';

const knownOptions = ['context', 'stream', 'as', 'subjects', 'confirm', 'assumeLost', 'confirmContext'];

/** Creates the command that promotes the mirror of a lost stream and guides the user through failback. */
export function createPromoteMirrorCommand(
  { promotions, guard }: Pick<Services, 'promotions' | 'guard'>,
  prompts: PromotionPrompts,
): Command<'promoteMirror'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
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
