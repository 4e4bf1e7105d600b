import { createPublicKey, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { isIPv4 } from 'node:net';

/** A certificate and its private key in PEM format. */
export interface Certificate {
  cert: string;
  key: string;
}

/** Options for a test certificate. */
export interface CertificateRequest {
  /** Subject alternative names: DNS names and IPv4 addresses. */
  names?: string[];
  /** Signing CA. If omitted, the certificate is a self-signed CA. */
  issuer?: Certificate;
  /** Whether a certificate with an issuer can sign others. Default: false. */
  isAuthority?: boolean;
  /** Whether the certificate expired an hour ago. By default, it expires in one day. */
  expired?: boolean;
  /** Type of the key. An issuer cannot have an Ed25519 key. Default: P-256. */
  keyType?: 'P-256' | 'P-521' | 'Ed25519';
}

const oids = {
  commonName: '550403',
  basicConstraints: '551d13',
  subjectAltName: '551d11',
  ecdsaWithSha256: '2a8648ce3d040302',
};

/** Creates an X.509 certificate in memory, so that the tests do not need `openssl`. */
export function createCertificate(commonName: string, request: CertificateRequest = {}): Certificate {
  const { keyType = 'P-256' } = request;
  const { privateKey, publicKey } =
    keyType === 'Ed25519' ? generateKeyPairSync('ed25519') : generateKeyPairSync('ec', { namedCurve: keyType });
  const selfIssuer = { name: commonName, key: privateKey };
  const issuer =
    request.issuer === undefined ? selfIssuer : { name: commonNameOf(request.issuer), key: request.issuer.key };
  const algorithm = derSequence(derObjectId(oids.ecdsaWithSha256));
  const tbs = derSequence(
    encodeDer(0xa0, derInteger(Buffer.from([2]))),
    derInteger(randomBytes(8)),
    algorithm,
    encodeDistinguishedName(issuer.name),
    encodeValidity(request.expired === true),
    encodeDistinguishedName(commonName),
    publicKey.export({ type: 'spki', format: 'der' }),
    ...(hasExtensions(request) ? [encodeDer(0xa3, derSequence(...encodeExtensions(request)))] : []),
  );
  const certificate = derSequence(tbs, algorithm, derBitString(sign('sha256', tbs, issuer.key)));
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  names.set(key, commonName);
  return { cert: encodePem('CERTIFICATE', certificate), key };
}

/** Creates two authorities below one root, and a certificate for 127.0.0.1 from the first, with its chain. */
export function createIssuedCertificate(): Record<'issuer' | 'sibling' | 'certificate', Certificate> {
  const root = createCertificate('root');
  const issuer = createCertificate('issuer', { issuer: root, isAuthority: true });
  const sibling = createCertificate('sibling', { issuer: root, isAuthority: true });
  const { cert, key } = createCertificate('server', { issuer, names: ['127.0.0.1'] });
  return { issuer, sibling, certificate: { cert: cert + issuer.cert + root.cert, key } };
}

/**
 * Common name of each generated certificate, keyed by private key, so that an issuer's certificate need not be parsed.
 */
const names = new Map<string, string>();

function commonNameOf({ key }: Certificate): string {
  const name = names.get(key);
  if (name === undefined) throw new Error(`not one of ours: ${createPublicKey(key).asymmetricKeyType}`);
  return name;
}

/** Returns whether the certificate needs extensions. An empty extension list would be malformed. */
function hasExtensions(request: CertificateRequest): boolean {
  return encodeExtensions(request).length > 0;
}

function encodeExtensions({ names: altNames, issuer, isAuthority }: CertificateRequest): Buffer[] {
  const list: Buffer[] = [];
  const derTrue = encodeDer(0x01, Buffer.from([0xff]));
  if (issuer === undefined || isAuthority)
    list.push(derSequence(derObjectId(oids.basicConstraints), derTrue, derOctetString(derSequence(derTrue))));
  if (altNames !== undefined) {
    const entries = altNames.map((name) =>
      isIPv4(name) ? encodeDer(0x87, Buffer.from(name.split('.').map(Number))) : encodeDer(0x82, Buffer.from(name)),
    );
    list.push(derSequence(derObjectId(oids.subjectAltName), derOctetString(derSequence(...entries))));
  }
  return list;
}

function encodeValidity(isExpired: boolean): Buffer {
  const hourMs = 3_600_000;
  const encodeUtcTime = (time: number) => {
    const digits = new Date(time).toISOString().replace(/\D/g, '').slice(2, 14);
    return encodeDer(0x17, Buffer.from(`${digits}Z`));
  };
  const end = Date.now() + (isExpired ? -1 : 24) * hourMs;
  return derSequence(encodeUtcTime(Date.now() - 24 * hourMs), encodeUtcTime(end));
}

function encodeDistinguishedName(commonName: string): Buffer {
  return derSequence(
    encodeDer(0x31, derSequence(derObjectId(oids.commonName), encodeDer(0x0c, Buffer.from(commonName)))),
  );
}

function encodeDer(tag: number, ...content: Buffer[]): Buffer {
  const body = Buffer.concat(content);
  const { length } = body;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), body]);
}

const derSequence = (...content: Buffer[]) => encodeDer(0x30, ...content);
const derOctetString = (content: Buffer) => encodeDer(0x04, content);
const derObjectId = (hex: string) => encodeDer(0x06, Buffer.from(hex, 'hex'));
const derBitString = (content: Buffer) => encodeDer(0x03, Buffer.from([0]), content);

/** Encodes a positive DER integer. Clears the sign bit and avoids a leading zero byte. */
function derInteger(bytes: Buffer): Buffer {
  return encodeDer(0x02, Buffer.from([((bytes[0] ?? 0) & 0x7f) | (bytes.length > 1 ? 0x40 : 0)]), bytes.subarray(1));
}

function encodePem(label: string, content: Buffer): string {
  const lines = content.toString('base64').replace(/.{64}(?=.)/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n`;
}
