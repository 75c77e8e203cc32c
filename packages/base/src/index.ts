export { Channel } from "./channel.ts";
export { type Endpoint, endpointOf, findClientCertificate, readClientCertificate, tiupHome } from "./command-line/client-certificate.ts";
export {
  CommandLineError,
  type CommandShape,
  type Flag,
  type FlagValues,
  flagList,
  flagText,
  helpText,
  nameOf,
  type ParsedLine,
  parseLine,
  usageText,
} from "./command-line/command-line.ts";
export { type FlagDefinition, FlagError, flagHelp, type ParsedFlags, parseFlags } from "./command-line/program-flags.ts";
export { splitWords } from "./command-line/split-words.ts";
export { type Terminal, terminalOf } from "./command-line/terminal.ts";
export {
  checkShape,
  lineOf,
  openToml,
  openYaml,
  parseToml,
  parseYaml,
  readDocument,
  readToml,
  readYaml,
  type Static,
  stringifyToml,
  type TObject,
  type TProperties,
  type TSchema,
  Type,
} from "./config.ts";
export { type ConfigDocument, joinPath, lineOfPath, type Place, withoutPlaces } from "./config-document.ts";
export { checkKeys, type KeyTable, keysIn, type UnsupportedKey } from "./config-keys.ts";
export { countOrDefault, enumerations, size, words } from "./config-words.ts";
export { AssertionError, assert, assertNever } from "./core/assert.ts";
export type { Branded } from "./core/brand.ts";
export { ByteReader, ByteWriter, compareBytes, copyBytes, copyInto, onHeapBytesMax, ShortInputError } from "./core/bytes.ts";
export { ConfigError, type ConfigProblem, formatConfigProblem } from "./core/config-problem.ts";
export {
  type Given,
  isSecretKey,
  previewValue,
  type Range,
  takeAddress,
  takeBoolean,
  takeDuration,
  takeInteger,
  takeList,
  takeNumber,
  takeSize,
  takeText,
  takeWord,
  ValueRefusal,
  type Words,
} from "./core/config-values.ts";
export { crc64 } from "./core/crc64.ts";
export { formatDuration, parseDuration } from "./core/duration.ts";
export {
  CodedError,
  type CodedErrorFields,
  causeText,
  type DefinedError,
  define,
  type ErrorDefinition,
  type ErrorLevel,
  type ErrorScope,
  formatCodedError,
  isCodedError,
} from "./core/errors.ts";
export { isRecord } from "./core/is-record.ts";
export { hexOfKey, isInRange, keyText } from "./core/keys.ts";
export { nearestWord } from "./core/nearest.ts";
export { type Random, randomFrom, seededRandom } from "./core/random.ts";
export {
  intersectRanges,
  mergeRanges,
  type QueuedRequest,
  RangeLocks,
  type RangeMode,
  type RangeRequest,
  RangeSet,
  type Rival,
  rangeOfKey,
  type TextRange,
} from "./core/range-locks.ts";
export { Secret } from "./core/secret.ts";
export { formatSize, parseSize } from "./core/size.ts";
export { decodePem, decodeText } from "./core/text.ts";
export { readTlsFiles, type TlsFilePaths } from "./core/tls-paths.ts";
export { TransientMap } from "./core/transient-map.ts";
export { crc32, type DigestAlgorithm, hexDigest } from "./digest.ts";
export { Backoff, Semaphore } from "./limits.ts";
export {
  createLogger,
  formatLogTime,
  type LogFields,
  type Logger,
  type LogLevel,
  type LogSink,
  logLevels,
  silentLogger,
} from "./logger.ts";
export { checkFolderFormat, checkFormat, markFolderFormat, newerFormat, storedFormats } from "./stored-format.ts";
export { isAbort, TaskGroup } from "./task-group.ts";
export { type TimeLimit, timeLimit } from "./time-limit.ts";
export { unlessAborted } from "./unless-aborted.ts";
export { type Build, builtFrom, isInstalled, isWritableCheckout, skeinFolder } from "./world/build.ts";
export { freePort, freePorts, isPortFree } from "./world/free-port.ts";
export { logFile } from "./world/log-file.ts";
export { nodeClock, nodeDisk, nodeWorld } from "./world/node-world.ts";
export { type ServerName, serverNameOf } from "./world/server-name.ts";
export { type RunningServer, runServerProcess, type ServerLog, type ServerText } from "./world/server-process.ts";
export { readPemFile, readTextFile } from "./world/start-files.ts";
export { createTlsUpgrade, type TlsUpgrade, type TlsUpgradeOptions } from "./world/tls-upgrade.ts";
export { listenOnUnixSocket } from "./world/unix-socket.ts";
export type {
  Child,
  Clock,
  Disk,
  DiskFile,
  Faults,
  FileFacts,
  Listener,
  Network,
  Peer,
  Processes,
  SpawnOptions,
  Timer,
  TlsFiles,
  World,
} from "./world/world.ts";
export { yieldInOrder, yieldToEventLoop } from "./yield.ts";
