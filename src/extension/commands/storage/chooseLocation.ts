import { readLocations } from '../../services/storage/locationSetting';
import { t } from '../../ui/l10n';
import { pickOne } from '../../ui/questions/ask';

interface LocationQuestion<Local> {
  /** Label of the item for local folders. */
  localLabel: string;
  chooseLocal: () => Promise<Local | undefined>;
  /** Absolute paths of other folders to offer. Default: none. */
  folders?: readonly string[];
  /** Prompts for any folder. If it is given, the last item calls it. */
  browse?: () => Promise<string | undefined>;
  /** The location to preselect. Default: the item for local folders. */
  current?: string | undefined;
  /** Whether to prompt even if the local folders are the only choice. Default: false. */
  isAlwaysShown?: boolean;
}

/**
 * Prompts for one of the user's locations or the local alternative. If there is nothing else, only calls `chooseLocal`.
 *
 * @returns The path or address of a location, the result of `chooseLocal`, or undefined if the user cancels.
 */
export async function chooseLocation<Local>(
  question: string,
  { localLabel, chooseLocal, folders = [], browse, current, isAlwaysShown = false }: LocationQuestion<Local>,
): Promise<string | Local | undefined> {
  const others = [
    ...[...folders, ...readLocations().map(({ url }) => url)].map((value) => ({ label: value, value })),
    ...(browse === undefined ? [] : [{ label: t('Choose a Folder…'), value: null }]),
  ];
  if (others.length === 0 && !isAlwaysShown) return await chooseLocal();
  const choices = [{ label: localLabel, value: '' }, ...others];
  const chosen = await pickOne<string | null>(t('Backup Location'), question, choices, current);
  if (chosen === null) return await browse?.();
  return chosen === '' ? await chooseLocal() : chosen;
}
