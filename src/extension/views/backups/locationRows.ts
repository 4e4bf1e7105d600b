import { basename, dirname } from 'node:path';
import type { MarkdownString, TreeItem } from 'vscode';
import type { BackupError } from '../../../engine';
import { asOfTimeOf, parseS3Address } from '../../../engine/helpers';
import { commandId } from '../../ids';
import type { BackupFolder } from '../../services/backups/listedBackup';
import type { RemoteLocation } from '../../services/storage/locationSetting';
import { describeAge, describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { buildLocationRows, type LocationInputs } from './contextGroupRow';
import { createTreeItem, icons } from './createTreeItem';

/** A backup location in object storage. It is read only while the row is expanded. */
export class LocationRow extends Row {
  override readonly path: string;

  constructor(
    private readonly inputs: LocationInputs,
    private readonly location: RemoteLocation,
  ) {
    super(undefined);
    this.path = location.url;
  }

  override item(): TreeItem {
    const { bucket, key, asOf } = parseS3Address(this.path);
    return createTreeItem(this, {
      id: `location:${this.path}`,
      label: key === '' ? bucket : `${bucket}/${key}`,
      description: asOf === undefined ? '' : t('as of {0}', describeAge(asOf, Date.now())),
      icon: icons.remote,
      state: t('object storage'),
      contextValue: asOf === undefined ? 'location' : 'earlierLocation opened',
      open: 'expanded',
    });
  }

  override tooltip(): MarkdownString {
    const { url, region, profile } = this.location;
    const { asOf } = parseS3Address(url);
    return buildTooltip(url, [
      [t('Read-only, as of'), asOf === undefined ? '' : describeTime(asOf)],
      [t('Service'), this.service],
      [t('Region'), region],
      [t('AWS profile'), profile],
    ]);
  }

  protected override async load(): Promise<Row[]> {
    const { backups, error } = await this.inputs.sets.remote.list(this.path);
    const rows = await buildLocationRows(this.inputs, this, backups, this);
    if (error?.code === 'timeout') return [new InfoRow(this, t('Waiting for a reply…'), 'loading~spin'), ...rows];
    if (error !== undefined) return [new ErrorRow(this, error, { path: this.path })];
    if (rows.length > 0) return rows;
    if (asOfTimeOf(this.path) !== undefined) return [new InfoRow(this, t('No backups at that time'))];
    return [new InfoRow(this, t('No backups in this location')), new EarlierVersionsRow(this)];
  }

  /** Host of the endpoint, which omits any user name or password. */
  private get service(): string {
    const { endpoint = '' } = this.location;
    return endpoint === '' ? t('Amazon S3') : URL.canParse(endpoint) ? new URL(endpoint).host : '';
  }
}

/** Offers the earlier versions of a location that has no backups. */
class EarlierVersionsRow extends InfoRow {
  constructor(private readonly location: LocationRow) {
    super(
      location,
      t('Show an earlier time…'),
      'history',
      t('A versioned bucket may still have backups that were deleted.'),
    );
  }

  override item(): TreeItem {
    const command = { command: commandId('showLocationAsOf'), title: this.text, arguments: [this.location] };
    return Object.assign(super.item(), { command });
  }
}

/** A folder of backups. Shown if there are several folders or the user opened this one. */
export class FolderRow extends Row {
  override readonly path: string;

  constructor(
    private readonly inputs: LocationInputs,
    private readonly folder: BackupFolder,
  ) {
    super(undefined);
    this.path = folder.path;
  }

  override item(): TreeItem {
    const { name, path, opened } = this.folder;
    const item = {
      id: `folder:${path}`,
      label: name,
      description: basename(opened ? dirname(path) : path),
      icon: icons.folder,
      contextValue: opened ? 'folder opened' : 'folder',
      open: 'expanded' as const,
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.folder.name, [[t('Folder'), this.path]]);
  }

  protected override async load(): Promise<Row[]> {
    const rows = await buildLocationRows(this.inputs, this.folder, await this.inputs.sets.list(this.path), this);
    return rows.length > 0 ? rows : [new InfoRow(this, t('No backups in this folder'))];
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }
}
