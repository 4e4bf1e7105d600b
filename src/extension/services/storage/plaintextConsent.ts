import { AsyncLocalStorage } from 'node:async_hooks';

/**
 * The way in which the calling code's runs get consent to write unencrypted messages: by a prompt, by the API's option
 * (`given` or `withheld`), or never, in a schedule. Default: by a prompt.
 */
export const plaintextConsent = new AsyncLocalStorage<'prompt' | 'given' | 'withheld' | 'scheduled' | undefined>();
