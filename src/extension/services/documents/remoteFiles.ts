import { Uri, type Disposable } from 'vscode';
import { storageOf } from '../../../engine';
import { parseAddress, traitsOf } from '../../../engine/helpers';
import { uriSchemes } from '../../ids';
import { registerDocumentProvider } from '../../ui/documents';

/** Size of the largest text file that VS Code passes to extensions. */
const maxFileBytes = 50 * 1024 * 1024;

/** Returns the URI that opens a local file, or an object in a remote location as a read-only document. */
export function fileUriOf(path: string): Uri {
  if (traitsOf(path).isOnDisk) return Uri.file(path);
  // The query has the address, because a diff can replace the URI's path.
  return Uri.from({ scheme: uriSchemes.remote, path: path.slice('s3:/'.length), query: path });
}

/** Registers the provider of the documents that {@link fileUriOf} creates for remote paths. */
export function registerRemoteFiles(): Disposable {
  return registerDocumentProvider(uriSchemes.remote, {
    provideTextDocumentContent: async ({ query }) => {
      const path = parseAddress(query);
      if (path === undefined) return '';
      return (await storageOf(path).read(path, maxFileBytes)).toString('utf8');
    },
  });
}
