/**
 * An engine request in the form that commands use, with a context name. The services add that context's connection
 * settings, and values from the user's settings and the installed extension.
 */
export type ContextRequest<Request> = Omit<
  Request,
  'settings' | 'parallel' | 'toolVersion' | 'undoFolder' | 'askServer'
> & { context: string };
