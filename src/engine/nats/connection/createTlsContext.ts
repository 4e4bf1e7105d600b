import { createSecureContext, type SecureContext } from 'node:tls';
import { hasPlatformStore } from '../../disk/authorities/platformAuthorities';
import { getSystemAuthorities } from '../../disk/authorities/systemAuthorities';
import type { TlsSettings } from '../../model';
import { mapYielding } from '../../util/async/eventLoopYielder';

/**
 * Creates the TLS context of one connection. As in the NATS CLI, a context's `ca` replaces all other authorities.
 * Without it, the system's authorities are trusted in addition to Node's.
 */
export async function createTlsContext({ ca, cert, key }: Omit<TlsSettings, 'handshakeFirst'>): Promise<SecureContext> {
  const identity = { ...(cert === undefined ? {} : { cert }), ...(key === undefined ? {} : { key }) };
  if (ca !== undefined) return createSecureContext({ ...identity, ca });
  const { certificates } = await getSystemAuthorities();
  // The NATS CLI trusts every certificate in the system's files, even if it is not a root. The stores of macOS and
  // Windows also contain intermediate certificates that are not trusted on their own.
  const allowPartialTrustChain = certificates.length > 0 && !hasPlatformStore();
  const context = createSecureContext({ ...identity, allowPartialTrustChain });
  // The `ca` option would replace Node's authorities instead of adding to them.
  const nativeContext = context.context as { addCACert(certificate: string): void };
  await mapYielding(certificates, (certificate) => nativeContext.addCACert(certificate));
  return context;
}
