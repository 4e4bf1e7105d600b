import { QuickPickItemKind } from 'vscode';
import { findContextNameProblem } from '../../../engine';
import type { Protection } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import { runPromptSteps, type Choice, type PickStep, type Step, type TextStep } from '../../ui/questions/ask';
import type { ContextDraft, CredentialsKind } from './contextDraft';
import {
  createFileStep,
  createTextStep,
  validateContextFields,
  validateRequired,
  validateResolvable,
} from './contextFieldSteps';
import { createOptionSteps, listChosenOptions } from './contextOptionSteps';
import { suggestContextName } from './suggestContextName';

/** A part of the form that can be shown separately, to correct it after a failed connection test. */
export type ContextFormPart = 'all' | 'address' | 'credentials' | 'options';

/** The context that a form is for: a new one that must not take an existing name, or an existing one. */
type ContextFormTarget = { existingNames: ReadonlySet<string> } | { protection: Protection };

/** Prompts for the address, the credentials and the name of a context. All other settings are behind one choice. */
export class ContextForm {
  private isShowingOptions = false;
  private hasCustomName = false;

  constructor(
    readonly title: string,
    readonly draft: ContextDraft,
    private readonly target: ContextFormTarget,
  ) {}

  /** Shows a part of the form, and returns whether the user completed it. */
  async show(part: ContextFormPart): Promise<boolean> {
    this.isShowingOptions = false;
    return await runPromptSteps(this.title, () => this.createSteps(part), { hasCounter: false });
  }

  private createSteps(part: ContextFormPart): Step[] {
    const { draft, target } = this;
    const nameSteps = 'existingNames' in target ? [this.createNameStep(target.existingNames)] : [];
    switch (part) {
      case 'address': {
        // A name that was suggested for the wrong address is probably wrong too.
        const isNameOutdated = (step: TextStep) => step.value !== draft.name;
        return [this.createAddressStep(), ...nameSteps.filter(isNameOutdated)];
      }
      case 'options':
        return createOptionSteps(draft, 'protection' in target ? target.protection : 'none');
      case 'credentials':
        return [
          this.createMethodStepWithOptions(),
          ...(this.isShowingOptions ? [...this.createSteps('options'), this.createMethodStep()] : []),
          ...createCredentialSteps(draft),
        ];
      case 'all':
        return [this.createAddressStep(), ...this.createSteps('credentials'), ...nameSteps];
    }
  }

  private createAddressStep(): TextStep {
    const prompt = t('Server URLs, separated by commas; leave empty for localhost');
    return createTextStep(this.draft, 'url', prompt, {
      prompt,
      placeholder: 'nats://127.0.0.1:4222',
      validate: (url) => validateContextFields(this.draft, { url }),
    });
  }

  private createMethodStep(): PickStep<CredentialsKind> {
    return {
      kind: 'pick',
      prompt: t('Select an authentication method'),
      choices: listCredentialsChoices(this.draft),
      active: this.draft.kind,
      apply: (kind) => (this.draft.kind = kind),
    };
  }

  /** Creates the step that also offers the options. After the options, the form prompts for the method again. */
  private createMethodStepWithOptions(): PickStep<CredentialsKind | 'options'> {
    const chosenLabels = listChosenOptions(this.draft).map(({ label }) => label);
    const description = chosenLabels.join(', ') || t('TLS, proxy, JetStream domain, secret storage, protection');
    const optionChoices: Choice<'options'>[] = [
      { value: 'options', label: '', kind: QuickPickItemKind.Separator },
      { value: 'options', label: t('More Options…'), description },
    ];
    return {
      ...this.createMethodStep(),
      choices: [...listCredentialsChoices(this.draft), ...optionChoices],
      apply: (choice) => {
        this.isShowingOptions = choice === 'options';
        if (choice !== 'options') this.draft.kind = choice;
      },
    };
  }

  private createNameStep(existingNames: ReadonlySet<string>): TextStep {
    const suggestion = suggestContextName(this.draft.text('url'), existingNames);
    return {
      kind: 'text',
      prompt: t('Context name, as shown by the NATS CLI'),
      value: this.hasCustomName ? this.draft.name : suggestion,
      validate: (name) => {
        const problem = findContextNameProblem(name);
        if (problem !== undefined) return name === '' ? t('Enter a name.') : t('The name {0}.', problem);
        return existingNames.has(name) ? t('Context "{0}" already exists.', name) : undefined;
      },
      apply: (name) => {
        this.draft.name = name;
        this.hasCustomName = name !== suggestion;
      },
    };
  }
}

const credentialsChoices: readonly Choice<CredentialsKind>[] = [
  { value: 'none', label: t('None'), description: t('no authentication, or credentials in the URL') },
  { value: 'user', label: t('User and password') },
  { value: 'token', label: t('Token') },
  { value: 'creds', label: t('Credentials file'), description: t('"creds": a file with a JWT and seed') },
  { value: 'nkey', label: t('NKEY file'), description: t('"nkey": a file with an NKEY seed') },
  { value: 'jwt', label: t('JWT and seed'), description: t('"user_jwt" and "user_seed", entered directly') },
];

/** Returns the authentication methods. `nsc` is offered only to a context that already uses it. */
function listCredentialsChoices(draft: ContextDraft): readonly Choice<CredentialsKind>[] {
  const nscChoice: Choice<CredentialsKind> = { value: 'other', label: 'nsc', description: draft.text('nsc') };
  return draft.text('nsc') === '' ? credentialsChoices : [nscChoice, ...credentialsChoices];
}

/** Creates the steps for the credentials of the chosen authentication method. */
function createCredentialSteps(draft: ContextDraft): Step[] {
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
