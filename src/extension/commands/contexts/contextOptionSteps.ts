import type { Protection } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import type { Choice, Step, TextStep } from '../../ui/questions/ask';
import type { ContextDraft, OptionalContextSetting } from './contextDraft';
import { createFileStep, createTextStep, validateContextFields, validateRequired } from './contextFieldSteps';

/** A rarely needed option. Besides the optional fields, these are the storage of secrets and the protection. */
type ContextOption = OptionalContextSetting | 'secretStorage' | Exclude<Protection, 'none'>;

const optionalSettingChoices: readonly Choice<OptionalContextSetting>[] = [
  {
    value: 'ca',
    label: t('Certificate authority'),
    description: t('"ca": a PEM file, if the system does not trust the server certificate'),
  },
  { value: 'clientCert', label: t('Client certificate and key'), description: t('"cert" and "key": two PEM files') },
  {
    value: 'tlsFirst',
    label: t('TLS handshake first'),
    description: t('"tls_first": before the server sends INFO'),
  },
  { value: 'socksProxy', label: t('SOCKS5 proxy'), description: '"socks_proxy"' },
  { value: 'domain', label: t('JetStream domain'), description: '"jetstream_domain"' },
  {
    value: 'apiPrefix',
    label: t('JetStream API prefix'),
    description: t('"jetstream_api_prefix": for an account that imports the API'),
  },
  { value: 'inboxPrefix', label: t('Inbox prefix'), description: t('"inbox_prefix": instead of _INBOX') },
  { value: 'description', label: t('Description') },
];

const otherChoices: readonly Choice<ContextOption>[] = [
  {
    value: 'secretStorage',
    label: t('Store secrets in VS Code only'),
    description: t('the NATS CLI cannot use this context'),
  },
  { value: 'protected', label: t('Protected'), description: t('type the name of the context before every change') },
  { value: 'readOnly', label: t('Read-only'), description: t('never write to the server') },
];

/**
 * Creates the step that selects options, followed by the steps for their values.
 *
 * @param protection The context's current protection. The form can only raise it.
 */
export function createOptionSteps(draft: ContextDraft, protection: Protection): Step[] {
  const isInForce = (option: ContextOption) =>
    option === protection || (option === 'protected' && protection === 'readOnly');
  const picker: Step = {
    kind: 'tick',
    prompt: t('Select the options that you need'),
    choices: [...optionalSettingChoices, ...otherChoices.filter(({ value }) => !isInForce(value))],
    ticked: listChosenOptions(draft).map(({ value }) => value),
    apply: (chosen: ContextOption[]) => {
      const settings = optionalSettingChoices.map(({ value }) => value);
      draft.optionalSettings = new Set(settings.filter((setting) => chosen.includes(setting)));
      draft.shouldKeepSecretsInFile = !chosen.includes('secretStorage');
      draft.addedProtection = (['readOnly', 'protected'] as const).find((each) => chosen.includes(each)) ?? 'none';
    },
  };
  return [picker, ...createOptionalSettingSteps(draft)];
}

/** Returns the options that a draft uses. */
export function listChosenOptions(draft: ContextDraft): Choice<ContextOption>[] {
  return [
    ...optionalSettingChoices.filter(({ value }) => draft.optionalSettings.has(value)),
    ...otherChoices.filter(({ value }) =>
      value === 'secretStorage' ? !draft.shouldKeepSecretsInFile : value === draft.addedProtection,
    ),
  ];
}

function createOptionalSettingSteps(draft: ContextDraft): Step[] {
  const steps: Readonly<Record<OptionalContextSetting, () => Step[]>> = {
    ca: () => [createFileStep(draft, 'ca', t('PEM file of the certificate authority'), '~/certs/ca.pem')],
    clientCert: () => [
      createFileStep(draft, 'cert', t('PEM file of the client certificate'), '~/certs/client.pem', 'key'),
      createFileStep(draft, 'key', t('PEM file of the client key'), '~/certs/client-key.pem', 'cert'),
    ],
    tlsFirst: () => [],
    socksProxy: () => [createProxyStep(draft)],
    domain: () => [createSubjectStep(draft, 'jetstream_domain', t('JetStream domain'), 'hub')],
    apiPrefix: () => [createSubjectStep(draft, 'jetstream_api_prefix', t('JetStream API prefix'), '$JS.hub.API')],
    inboxPrefix: () => [createSubjectStep(draft, 'inbox_prefix', t('Inbox prefix'), '_INBOX_joe')],
    description: () => [createTextStep(draft, 'description', t('Description'))],
  };
  return optionalSettingChoices
    .filter(({ value }) => draft.optionalSettings.has(value))
    .flatMap(({ value }) => steps[value]());
}

function createProxyStep(draft: ContextDraft): TextStep {
  return createTextStep(draft, 'socks_proxy', t('Proxy URL, stored in the context file with any password'), {
    placeholder: 'socks5://[user:password@]host:1080',
    secret: draft.text('socks_proxy').includes('@'),
    validate: (socks_proxy) => validateRequired(socks_proxy) ?? validateContextFields(draft, { socks_proxy }),
  });
}

function createSubjectStep(draft: ContextDraft, field: string, prompt: string, placeholder: string): TextStep {
  const validate = (value: string) => validateRequired(value) ?? validateContextFields(draft, { [field]: value });
  return createTextStep(draft, field, prompt, { placeholder, validate });
}
