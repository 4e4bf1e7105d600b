import { basename } from 'node:path';
import { window } from 'vscode';
import { ConfigurationReader, type ConfigurationRequest } from '../../../engine';
import type { Services } from '../../createServices';
import { parseFolderTimestamp } from '../../services/configuration/comparisons';
import { resemblesConfiguration } from '../../services/configuration/isConfigurationDocument';
import type { ContextRequest } from '../../services/runs/runner';
import { t } from '../../ui/l10n';
import { isRowLost } from '../../ui/questions/lostRow';
import type { ContextMatchPrompts } from '../configurationFiles/contextMatchPrompts';
import { saveEdits } from '../configurationFiles/saveEdits';
import type { TargetPrompts } from '../configurationFiles/targetPrompts';
import { emptySelection, getSingleContext, type Selection } from '../options/selection';
import { chooseConfiguration } from './chooseConfiguration';

/** `promote` applies files to another context than their own. `update` includes updates even for a backup. */
export type FilePurpose = 'diff' | 'apply' | 'update' | 'promote';

/** The files of a diff or a plan, and their target. */
export type FileScope = Omit<ContextRequest<ConfigurationRequest>, 'updateStreams'>;

/** A request for a diff or a plan. */
export type FileRequest = ContextRequest<ConfigurationRequest> & {
  /** The files and folders that the user can edit. Empty for a backup. */
  editablePaths: string[];
};

type Source = Pick<FileScope, 'source' | 'streams'>;

/** Turns a click or a command into the request for a diff or a plan, so that every way to start them acts alike. */
export class FileRequests {
  constructor(
    private readonly services: Pick<
      Services,
      'configurationFolders' | 'fileContexts' | 'backupSets' | 'comparisons' | 'drift'
    >,
    private readonly targets: TargetPrompts,
    private readonly matches: ContextMatchPrompts,
  ) {}

  /**
   * Decides the files, the target and the update switch, and saves unsaved edits, because the engine reads the disk.
   * Returns undefined if the user cancels.
   *
   * @param start The selected items, or the scope of a diff that the user has seen.
   * @throws BackupError `fileAccess` if an edit cannot be saved.
   */
  async resolve(start: Selection | FileScope, purpose: FilePurpose): Promise<FileRequest | undefined> {
    const { comparisons, fileContexts } = this.services;
    const origin = (start === emptySelection && purpose === 'apply' ? comparisons.activeDiff : undefined) ?? start;
    const scope = 'sources' in origin ? await this.chooseScope(origin, purpose) : origin;
    if (scope === undefined) return undefined;
    const paths = [scope, ...(scope.also ?? [])].map(({ source }) => source);
    const places = await Promise.all(paths.map((path) => fileContexts.of(path)));
    // A backup is usually applied to bring back what is missing, unless a diff or an advice has named its differences.
    if (places.some(({ isBackup }) => isBackup))
      return {
        ...scope,
        editablePaths: [],
        updateStreams: purpose === 'update' || !('sources' in origin) || origin.step !== undefined,
      };
    const editablePaths = scope.file === undefined ? paths : [scope.file];
    await saveEdits(editablePaths);
    const isForeign = places.some(({ owners }) => owners.length > 0 && !owners.includes(scope.context));
    const isPromotion = purpose === 'promote' && places.some(({ context }) => context !== scope.context);
    // An undo must revert every consumer that it has saved.
    const isUndo = parseFolderTimestamp(scope.source) !== undefined;
    const excludeConsumers = isUndo ? undefined : this.services.configurationFolders.excludedConsumersOf(scope.context);
    return { ...scope, editablePaths, updateStreams: true, excludeConsumers, keepsPlacement: isForeign || isPromotion };
  }

  private async chooseScope(selection: Selection, purpose: FilePurpose): Promise<FileScope | undefined> {
    const sources = await this.chooseFiles(selection, purpose);
    const paths = sources.map(({ source }) => source);
    const [first, ...also] = await this.withoutEmptyFolders(sources);
    if (first === undefined || !(await this.matches.matchOwners(paths))) return undefined;
    const title =
      purpose === 'diff' ? t('Diff configuration with which context?') : t('Apply configuration to which context?');
    const byFolder = await Promise.all(paths.map((path) => this.services.fileContexts.findContextByFolder(path)));
    const implied = purpose === 'diff' && new Set(byFolder).size === 1 ? byFolder[0] : undefined;
    const context =
      purpose === 'promote'
        ? await this.targets.chooseOther(paths, title)
        : await this.targets.choose(getSingleContext(selection) ?? implied, paths, title);
    if (context === undefined) return undefined;
    // The target's own files are updated afterward, and the settings may have them under another name.
    if (purpose === 'promote' && !(await this.matches.matchUnmapped(context))) return undefined;
    await this.targets.offerToRemember(context, first.source);
    return { context, ...first, ...(also.length > 0 && { also }) };
  }

  /** Returns the selected files, or else the active one, or else prompts. Returns none if the user cancels. */
  private async chooseFiles(selection: Selection, purpose: FilePurpose): Promise<Source[]> {
    if (selection.sources.length > 0)
      return selection.sources.map(({ source, streams }) => ({
        source,
        ...(streams && { streams: streams.map(({ name }) => name) }),
      }));
    const context = getSingleContext(selection);
    const consumerFile = purpose === 'apply' ? this.findConsumerFile(selection) : undefined;
    if (consumerFile !== undefined) return [consumerFile];
    const active = context === undefined && !isRowLost() ? findActiveConfigurationFile() : undefined;
    if (active !== undefined) return [{ source: active }];
    if (context !== undefined && !(await this.matches.matchUnmapped(context))) return [];
    const question = purpose === 'diff' ? t('Diff which configuration?') : t('Apply which configuration?');
    const streams = selection.contexts[0]?.streams;
    const paths = await chooseConfiguration(this.services, context, question, purpose === 'diff');
    return paths.map((source) => ({ source, ...(streams && { streams }) }));
  }

  /** Returns the file from which the selected consumer differs, so that an apply leaves out the other files of its stream. */
  private findConsumerFile({ contexts: [selected], consumer }: Selection): Source | undefined {
    const [stream] = selected?.streams ?? [];
    if (selected === undefined || stream === undefined || consumer === undefined) return undefined;
    const state = this.services.drift.of(selected.context, { stream, consumer });
    return state?.kind === 'differs' ? { source: state.file, streams: [stream] } : undefined;
  }

  /** Omits a context's folders that have no files yet, because an empty source is an error. */
  private async withoutEmptyFolders(sources: Source[]): Promise<Source[]> {
    if (sources.length <= 1) return sources;
    const used: Source[] = [];
    for (const each of sources) {
      const isRoot = this.services.configurationFolders.findRoot(each.source) === each.source;
      // The only file of a folder can be a new one, which is empty until it is saved.
      if (isRoot) await saveEdits([each.source]);
      const contents = isRoot ? await new ConfigurationReader(each.source).read() : undefined;
      if (contents === undefined || contents.configurations.length + contents.problems.length > 0) used.push(each);
    }
    return used.length > 0 ? used : sources;
  }
}

function findActiveConfigurationFile(): string | undefined {
  const document = window.activeTextEditor?.document;
  if (document?.uri.scheme !== 'file') return undefined;
  const { fileName } = document;
  return /^stream_.*\.json$/.test(basename(fileName)) || resemblesConfiguration(document) ? fileName : undefined;
}
