import type { ConfirmationKind } from '../../../engine';
import { t } from '../l10n';

/** The wording of an effect that needs a confirmation. `names` lists its streams or consumers, and `loss` counts its messages or is empty. */
interface ConfirmationTexts {
  /** The warning at the top of a plan. Absent if the plan has its own. */
  headline?: (names: string) => string;
  /** The dialog that precedes the typed names. Absent if the effect loses nothing. */
  dialog?: { question: (context: string) => string; button: string };
  /** The title of the prompts for the names, if the plan has no other kind of effect. */
  title: (context: string) => string;
  /** The sentence for the dialog and the prompts. */
  describe: (names: string, loss: string) => string;
}

export const confirmationTexts: Readonly<Record<ConfirmationKind, ConfirmationTexts>> = {
  deletesStream: {
    headline: (names) => t('⚠ DELETES stream {0}.', names),
    dialog: {
      question: (context) => t('Applying this plan will delete streams in {0}.', context),
      button: t('Back Up and Delete…'),
    },
    title: (context) => t('Delete streams in {0}', context),
    describe: (names, loss) =>
      loss ? t('{0} will be deleted, with {1}.', names, loss) : t('{0} will be deleted.', names),
  },
  deletesConsumer: {
    headline: (names) => t('⚠ DELETES consumer {0}.', names),
    dialog: {
      question: (context) => t('Applying this plan will delete consumers in {0}.', context),
      button: t('Back Up and Delete…'),
    },
    title: (context) => t('Delete consumers in {0}', context),
    describe: (names, loss) =>
      loss ? t('Consumer {0} will be deleted, with {1}.', names, loss) : t('Consumer {0} will be deleted.', names),
  },
  deletesMessages: {
    dialog: {
      question: (context) => t('Applying this plan will delete messages in {0}.', context),
      button: t('Back Up and Delete…'),
    },
    title: (context) => t('Changes that delete messages in {0}', context),
    describe: (names, loss) => t('{0} will lose {1}.', names, loss),
  },
  seals: {
    headline: (names) => t('⚠ SEALS {0} permanently.', names),
    dialog: { question: (context) => t('Applying this plan will seal streams in {0}.', context), button: t('Seal…') },
    title: (context) => t('Seal streams in {0}', context),
    describe: (names) => t('{0} will be sealed, and can never store or remove a message again.', names),
  },
  skipsMessages: {
    headline: (names) => t('⚠ SKIPS messages by creating {0}.', names),
    dialog: {
      question: (context) => t('Applying this plan will make consumers skip messages in {0}.', context),
      button: t('Skip Messages…'),
    },
    title: (context) => t('Create consumers that skip messages in {0}', context),
    describe: (names) =>
      t('Consumer {0} will skip messages. Restoring the backed-up position would deliver them.', names),
  },
  pausesPublishers: {
    headline: (names) => t('⚠ PAUSES the publishers of {0}.', names),
    title: (context) => t('Pause publishers in {0}', context),
    describe: (names) => t('{0} will reject publishers until the new replicas are ready.', names),
  },
  recreates: {
    title: (context) => t('Recreate streams in {0}', context),
    describe: (names) => t('{0} will reject publishers during the recreation.', names),
  },
};
