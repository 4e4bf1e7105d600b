import tls from 'node:tls';
import { splitCertificates } from './certificates';

/** Returns whether the operating system keeps its certificate authorities in a store instead of PEM files. */
export function hasPlatformStore(): boolean {
  return process.platform === 'darwin' || process.platform === 'win32';
}

/** Returns the trusted certificates in the store of macOS or Windows, or none if the store cannot be read. */
export function readPlatformAuthorities(): string[] {
  if (!hasPlatformStore()) return [];
  try {
    return tls.getCACertificates('system').flatMap(splitCertificates);
  } catch {
    return [];
  }
}
