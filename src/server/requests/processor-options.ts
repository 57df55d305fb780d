/** What a request processor is made with. */
import type { Clock, Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { AuditTrail } from "../audit/index.ts";
import type { Logins } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { WordOutcome } from "../clients/framed-socket.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { EventRing } from "../past/index.ts";

export interface RequestProcessorOptions extends Logins {
  readonly config: ServerConfig;
  readonly sid: bigint;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Log for warnings that clients can cause at will. */
  readonly complaints: RateLimitedLog;
  readonly metrics: ServerMetrics;
  readonly events: EventRing;
  /** The most bytes of requests without an answer. @default no limit */
  readonly requestBytesMax?: number;
  /** The audit log; undefined when it is off. */
  readonly audit: AuditTrail | undefined;
  fourLetterWord(connection: ClientConnection, word: string, rest: Buffer): WordOutcome;
  failed(error: unknown): void;
}
