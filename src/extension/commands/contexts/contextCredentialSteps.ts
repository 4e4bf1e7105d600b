import { t } from '../../ui/l10n';
import type { Choice, Step, TextStep } from '../../ui/questions/ask';
import type { ContextDraft, CredentialsKind } from './contextDraft';
import { createFileStep, createTextStep, validateRequired, validateResolvable } from './contextFieldSteps';

const credentialsChoices: readonly Choice<CredentialsKind>[] = [
  { value: 'none', label: t('None'), description: t('no authentication, or credentials in the URL') },
  { value: 'user', label: t('User and password') },
  { value: 'token', label: t('Token') },
  { value: 'creds', label: t('Credentials file'), description: t('"creds": a file with a JWT and seed') },
  { value: 'nkey', label: t('NKEY file'), description: t('"nkey": a file with an NKEY seed') },
  { value: 'jwt', label: t('JWT and seed'), description: t('"user_jwt" and "user_seed", entered directly') },
];

/** Returns the authentication methods. `nsc` is offered only to a context that already uses it. */
export function listCredentialsChoices(draft: ContextDraft): readonly Choice<CredentialsKind>[] {
  const nscChoice: Choice<CredentialsKind> = { value: 'other', label: 'nsc', description: draft.text('nsc') };
  return draft.text('nsc') === '' ? credentialsChoices : [nscChoice, ...credentialsChoices];
}

/** Creates the steps for the credentials of the chosen authentication method. */
export function createCredentialSteps(draft: ContextDraft): Step[] {
  switch (draft.kind) {
    case 'none':
    case 'other':
      return [];
    case 'user':
      return [
        createTextStep(draft, 'user', t('User'), { validate: validateRequired }),
        createSecretStep(draft, 'password', t('Password')),
      ];
    case 'token':
      return [createSecretStep(draft, 'token', t('Token'), { validate: validateRequired })];
    case 'creds':
      return [createFileStep(draft, 'creds', t('Credentials file'), '~/.nats/user.creds')];
    case 'nkey':
      return [createFileStep(draft, 'nkey', t('File with the NKEY seed'), '~/.nats/user.nk')];
    case 'jwt':
      return [
        createTextStep(draft, 'user_jwt', t('User JWT'), {
          validate: (user_jwt) => validateRequired(user_jwt) ?? validateResolvable(draft, { user_jwt }),
        }),
        createSecretStep(draft, 'user_seed', t('NKEY seed'), {
          validate: (user_seed) =>
            validateRequired(user_seed) ?? validateResolvable(draft, { user_jwt: draft.text('user_jwt'), user_seed }),
        }),
      ];
  }
}

/** Creates a step for a secret. Its prompt states where the secret will be stored. */
function createSecretStep(
  draft: ContextDraft,
  field: string,
  title: string,
  overrides: Partial<TextStep> = {},
): TextStep {
  const step = createTextStep(draft, field, title, { secret: true, ...overrides });
  const prompt = draft.shouldKeepSecretsInFile
    ? t('{0}. It will be stored as plain text in the context file, which the NATS CLI also uses.', step.prompt)
    : t('{0}. It will be stored in VS Code only.', step.prompt);
  return { ...step, prompt };
}
