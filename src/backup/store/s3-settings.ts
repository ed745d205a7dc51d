/**
 * Finds the S3 endpoint, region and credentials as the AWS tools do: in the `AWS_*` variables, then
 * in the profile files. No other source is consulted, in particular no instance metadata service.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../../base/message-of.ts'
import { quoted } from '../../base/printable.ts'
import { FILE_NAME_WANTED, isSecretInPlaceOfPath } from '../../base/secret-text.ts'
import { BackupError } from '../errors.ts'
import { parseProfiles, type Section } from './aws-profile.ts'

export type Variables = Readonly<Record<string, string | undefined>>

export interface S3Settings {
  /** The URL of the bucket, ending with `/`. */
  readonly bucketUrl: string
  readonly region: string
  readonly credentials: {
    readonly accessKeyId: string
    readonly secretAccessKey: string
    readonly sessionToken?: string
  }
  /** Certificates to trust instead of the system's, in PEM. */
  readonly ca: string | undefined
}

type Lookup = (name: string) => string | undefined

/** Profile settings that select a source of credentials other than the profile itself. */
const UNSUPPORTED = ['role_arn', 'credential_process', 'sso_session', 'sso_start_url']

export function findS3Settings(bucket: string, variables: Variables): S3Settings {
  const variable: Lookup = (name) => variables[name] || undefined
  const { profile, config } = readProfile(variable)
  const region =
    variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION') ?? profile('region') ?? 'us-east-1'
  if (!/^[\w-]+$/.test(region)) throw invalid(`${quoted(region)} is not an S3 region`)
  const endpoint = endpointOf(variable, profile, config)
  const caFile = variable('AWS_CA_BUNDLE') ?? profile('ca_bundle')
  const ca = caFile === undefined ? undefined : readIfPresent(caFile)
  if (caFile !== undefined && ca === undefined) throw unreadable(caFile, `${caFile} does not exist`)
  const credentials =
    credentialsOf((name) => variable(name.toUpperCase())) ?? credentialsOf(profile)
  if (credentials === undefined) {
    const source = UNSUPPORTED.find((name) => profile(name) !== undefined)
    const note = source === undefined ? '' : `; the profile's ${source} is not supported`
    throw invalid(
      `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them in a profile of ~/.aws/credentials${note}`,
    )
  }
  return { bucketUrl: bucketUrlOf(bucket, region, endpoint), region, credentials, ca }
}

function endpointOf(
  variable: Lookup,
  profile: Lookup,
  config: ReadonlyMap<string, Section>,
): string | undefined {
  const name = profile('services')
  const services = name === undefined ? undefined : config.get(`services ${name}`)
  const endpoint =
    variable('AWS_ENDPOINT_URL_S3') ??
    variable('AWS_ENDPOINT_URL') ??
    (services?.get('s3.endpoint_url') || profile('endpoint_url'))
  if (endpoint === undefined && name !== undefined && services === undefined) {
    throw invalid(`the profile names the services section ${quoted(name)}, which does not exist`)
  }
  return endpoint
}

function credentialsOf(lookup: Lookup): S3Settings['credentials'] | undefined {
  const accessKeyId = lookup('aws_access_key_id')
  const secretAccessKey = lookup('aws_secret_access_key')
  const sessionToken = lookup('aws_session_token')
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw invalid('S3 credentials need both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY')
  }
  // Checked here because the error of an invalid HTTP header would print the value.
  if (!/^[\x21-\x7e]+$/.test(accessKeyId + (sessionToken ?? ''))) {
    throw invalid('the S3 access key id or session token contains a space or a control character')
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) }
}

function bucketUrlOf(bucket: string, region: string, endpoint: string | undefined): string {
  if (endpoint === undefined) {
    const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`
    // The wildcard certificate of AWS does not cover a bucket name with dots.
    return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}/` : `https://${host}/${bucket}/`
  }
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint)) {
    throw invalid('the S3 endpoint must be a URL such as https://s3.example.com:9000')
  }
  return `${endpoint.replace(/\/+$/, '')}/${bucket}/`
}

/** The settings of the selected profile. The credentials file overrides the configuration file. */
function readProfile(variable: Lookup): { profile: Lookup; config: ReadonlyMap<string, Section> } {
  const home = variable('HOME')
  const read = (path: string) => {
    const expanded = path.startsWith('~/') ? home && join(home, path.slice(2)) : path
    return parseProfiles((expanded && readIfPresent(expanded)) ?? '')
  }
  const config = read(variable('AWS_CONFIG_FILE') ?? '~/.aws/config')
  const name = variable('AWS_PROFILE') ?? 'default'
  const sections = [
    read(variable('AWS_SHARED_CREDENTIALS_FILE') ?? '~/.aws/credentials').get(name),
    config.get(`profile ${name}`),
    name === 'default' ? config.get(name) : undefined,
  ].filter((section) => section !== undefined)
  if (sections.length === 0 && name !== 'default') {
    throw invalid(`AWS_PROFILE names the profile ${quoted(name)}, which does not exist`)
  }
  const find: Lookup = (key) => sections.map((section) => section.get(key)).find(Boolean)
  // The endpoint plugin of the AWS CLI nests its settings in the profile.
  return { profile: (key) => find(key) ?? find(`s3.${key}`) ?? find(`s3api.${key}`), config }
}

function readIfPresent(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(path, `cannot read ${path}: ${messageOf(error)}`)
  }
}

function unreadable(path: string, message: string): BackupError {
  return invalid(isSecretInPlaceOfPath(path) ? `an AWS setting: ${FILE_NAME_WANTED}` : message)
}

function invalid(message: string): BackupError {
  return new BackupError('invalid', message)
}
