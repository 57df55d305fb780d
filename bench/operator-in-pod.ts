/**
 * Runs an operator as in its pod: with the Node flags and environment of `manifests/install.yaml`,
 * and with the files of a service account at their usual path. For that the process gets its own
 * mount namespace, which the Linux machine must allow. A proxy ends the operator's TLS connections,
 * because the fake API server speaks plain HTTP.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, type AddressInfo } from "node:net";
import path from "node:path";
import { createServer, type Server } from "node:tls";
import { loadAll } from "js-yaml";
import { TestAuthority } from "../test/support/certificates.ts";

const MANIFEST = new URL("../manifests/install.yaml", import.meta.url);

/**
 * A shell script that mounts the service account's files as in a pod, and then becomes the command.
 */
const ENTER = [
  "mount -t tmpfs none /run",
  "mkdir -p /var/run/secrets/kubernetes.io",
  'cp -r "$0" /var/run/secrets/kubernetes.io/serviceaccount',
  'exec "$@"',
].join(" && ");

interface Deployment {
  readonly kind: "Deployment";
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: readonly [Container] } };
  };
}

interface Container {
  readonly command: readonly string[];
  readonly resources: { readonly limits: { readonly memory: string } };
  readonly env: readonly { readonly name: string; readonly value?: string }[];
}

/** The Node flags, the environment and the memory limit of the operator's container. */
export interface OperatorCommand {
  readonly nodeFlags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly limitMiB: number;
}

/** Reads the operator's command from the manifest. */
export function readOperatorCommand(): OperatorCommand {
  const objects = loadAll(readFileSync(MANIFEST, "utf8")) as { readonly kind: string }[];
  const deployment = objects.find((one): one is Deployment => one.kind === "Deployment");
  if (deployment === undefined) throw new Error("Expected a Deployment in manifests/install.yaml");
  const [{ command, env, resources }] = deployment.spec.template.spec.containers;
  const values = env.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]]));
  return {
    nodeFlags: command.filter((word) => word.startsWith("--")),
    env: Object.fromEntries(values) as Record<string, string>,
    limitMiB: Number(resources.limits.memory.replace(/Mi$/u, "")),
  };
}

/** The access to an API server that a pod has: its address, a CA certificate and a token. */
export class PodAccess {
  readonly #folder: string;
  readonly #front: Server;

  private constructor(folder: string, front: Server) {
    this.#folder = folder;
    this.#front = front;
  }

  /**
   * Starts a proxy for the API server at `url`, and writes the service account's files into
   * `folder`.
   */
  static async open(url: string, folder: string): Promise<PodAccess> {
    const authority = new TestAuthority();
    const credentials = authority.issue({
      subject: { CN: "kube-apiserver" },
      addresses: ["127.0.0.1"],
    });
    const files = path.join(folder, "service-account");
    mkdirSync(files, { recursive: true });
    writeFileSync(path.join(files, "ca.crt"), authority.credentials.cert);
    writeFileSync(path.join(files, "token"), "of nobody");
    const { hostname, port } = new URL(url);
    const front = createServer(credentials, (client) => {
      const server = connect(Number(port), hostname);
      client.pipe(server).pipe(client);
      client.on("error", () => server.destroy()).on("close", () => server.destroy());
      server.on("error", () => client.destroy()).on("close", () => client.destroy());
    });
    front.listen(0, "127.0.0.1");
    await once(front, "listening");
    return new PodAccess(files, front);
  }

  /** Starts a program as in a pod. The returned child process is the program itself. */
  spawn(command: readonly string[], env: NodeJS.ProcessEnv, log: number): ChildProcess {
    const { port } = this.#front.address() as AddressInfo;
    const args = ["--map-root-user", "--mount", "sh", "-c", ENTER, this.#folder, ...command];
    return spawn("unshare", args, {
      env: {
        ...env,
        // A home folder without a kubeconfig.
        HOME: "/",
        KUBECONFIG: undefined,
        KUBERNETES_SERVICE_HOST: "127.0.0.1",
        KUBERNETES_SERVICE_PORT: String(port),
      },
      stdio: ["ignore", log, log],
    });
  }

  close(): void {
    this.#front.close();
  }
}
