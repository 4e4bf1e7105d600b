import tls from 'node:tls';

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

/** Returns each certificate in PEM text, with uniform line breaks so that equal certificates are equal strings. */
export function splitCertificates(text: string): string[] {
  return [...text.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g)].map(([, body = '']) => {
    const lines = body.replace(/\s+/g, '').replace(/.{1,64}/g, '$&\n');
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  });
}
