import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { resolveCredentials } from '../../../src/engine/storage/s3/resolveCredentials';
import { useTempDir } from '../../support/disk/tempDir';

describe('the credentials of an SSO profile', () => {
  const home = useTempDir();
  const sso = 'sso_account_id = 1\nsso_role_name = backup\n';
  const portal = 'sso_region = eu-north-1\nsso_start_url = https://sso.invalid\n';
  const config = `[profile session]\nsso_session = work\n${sso}[sso-session work]\n${portal}[profile legacy]\n${sso}${portal}[profile role]\nrole_arn = arn:aws:iam::1:role/backup\nsource_profile = session\n`;
  const expiresAt = new Date(Date.now() + 24 * 3_600_000).toISOString();
  const roleCredentials = { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y', sessionToken: 's3ssion-t0ken' };
  const fields = `<AccessKeyId>id</AccessKeyId><SecretAccessKey>s3cr3t-k3y</SecretAccessKey><Expiration>${expiresAt}</Expiration>`;
  const stsReply = `<AssumeRoleResponse><AssumeRoleResult><Credentials>${fields}</Credentials></AssumeRoleResult></AssumeRoleResponse>`;

  for (const [profile, expected] of Object.entries({
    session: ['SSO eu-north-1'],
    legacy: ['SSO eu-north-1'],
    role: ['SSO eu-north-1', 'STS ap-south-1'],
  })) {
    it(`are requested in sso_region instead of the bucket's region, for the profile "${profile}"`, async () => {
      writeFileSync(home('config'), config);
      mkdirSync(home('.aws', 'sso', 'cache'), { recursive: true });
      for (const id of ['work', 'https://sso.invalid']) {
        const file = home('.aws', 'sso', 'cache', `${createHash('sha1').update(id).digest('hex')}.json`);
        writeFileSync(file, JSON.stringify({ accessToken: 'access', expiresAt }));
      }
      const requests: string[] = [];
      const server = createServer(({ url = '', headers }, response) => {
        const isSso = 'x-amz-sso_bearer_token' in headers;
        requests.push(`${isSso ? 'SSO' : 'STS'} ${url.split('/')[1]}`);
        const expiration = Date.parse(expiresAt);
        response.end(isSso ? JSON.stringify({ roleCredentials: { ...roleCredentials, expiration } }) : stsReply);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const mock = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const previous = process.env;
      process.env = {
        HOME: home(),
        AWS_CONFIG_FILE: home('config'),
        AWS_SHARED_CREDENTIALS_FILE: home('credentials'),
        AWS_ENDPOINT_URL: mock,
        AWS_EC2_METADATA_DISABLED: 'true',
        AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
      };
      // The region goes into the path of the mock, instead of a host name.
      const endpointProvider = ({ Region }: { Region: string }) => ({ url: new URL(`${mock}/${Region}`) });
      const clientConfig = {
        region: 'ap-south-1',
        defaultsMode: 'standard' as const,
        requestHandler: {},
        endpointProvider,
      };
      try {
        await resolveCredentials({ profile }, clientConfig, () => assert.fail());
        assert.deepEqual(requests, expected);
      } finally {
        process.env = previous;
        server.close().closeAllConnections();
      }
    });
  }
});
