import { BackupError, listOtherContextsAtRisk, type RemovePeerResult } from '../../../engine';
import type { Services } from '../../createServices';
import { t } from '../../ui/l10n';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readPermitForContext,
  readRequiredString,
} from '../options/readOptions';
import { describeStreamsAtRisk } from './describeRemoval';
import type { PeerRemovalPrompts } from './peerRemovalPrompts';

const knownOptions = [
  ...['context', 'peer', 'confirm', 'stream', 'atStake', 'contexts', 'unseen', 'force'],
  ...['systemContext', 'confirmContext'],
];

/** Creates the command that removes a lost server from streams or from the cluster. */
export function createRemovePeerCommand(
  { peers, guard }: Pick<Services, 'peers' | 'guard'>,
  prompts: PeerRemovalPrompts,
): Command<'removePeer'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const context = readRequiredString(raw, 'context');
      const peer = readRequiredString(raw, 'peer');
      if (readOptionalString(raw, 'confirm') !== peer) {
        const text = t('Removing {0} requires the option "confirm" with its name.', peer);
        throw new BackupError('confirmationRequired', text, { option: 'confirm' });
      }
      const permit = readPermit(guard, options);
      const system = readOptionalString(raw, 'systemContext');
      const force = readBooleanOption(raw, 'force', false);
      const token = readToken(options);
      const commonRequest = { context, peer, force, ...(system === undefined ? {} : { system }) };
      const streams = readStreamNamesOption(raw, 'stream');
      if (streams !== undefined) {
        const planned = await peers.planStreamRemoval({ ...commonRequest, streams }, token);
        return await peers.removeFromStreams(permit, { peer, streams: planned }, token);
      }
      const systemPermit = readPermitForContext(guard, options, peers.requireSystemContext(context, system));
      const confirmedCount = readOptionalInteger(raw, 'atStake', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0;
      const plan = await peers.planServerRemoval(
        { ...commonRequest, others: readOptionalStrings(raw, 'contexts') ?? [] },
        token,
      );
      if (plan.atStake.length !== confirmedCount) {
        const text = t(
          '{0} To confirm, set the option "atStake" to {1}.',
          describeStreamsAtRisk(plan),
          plan.atStake.length,
        );
        throw new BackupError('confirmationRequired', text, { option: 'atStake' });
      }
      if (plan.notSeen.length > 0 && !readBooleanOption(raw, 'unseen', false)) {
        const text = t(
          '{0} List their contexts in the option "contexts", or accept the risk with the option "unseen".',
          plan.notSeen.join(' '),
        );
        throw new BackupError('confirmationRequired', text, { option: 'unseen' });
      }
      const otherPermits = listOtherContextsAtRisk(context, plan).map((other) =>
        readPermitForContext(guard, options, other),
      );
      return await peers.removeServer(permit, systemPermit, otherPermits, plan, token);
    },
    prompt: (selection): Promise<RemovePeerResult | undefined> => prompts.remove(selection),
  };
}
