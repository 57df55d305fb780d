/** Commands and steps that several runbooks share. */
import type { Step } from "../alert.ts";
import { JOURNAL } from "../platforms.ts";

/** Quoted, because Compose acts on all services if an unset variable leaves no argument. */
const ONE_SERVICE = '"$SERVICE"';

/** The commands of a step, for all platforms. */
type Commands = Omit<Step, "text"> & Required<Pick<Step, "machine" | "kubernetes">>;

function diagnosticCommand(command: string): Commands {
  return {
    machine: [`ensemble ${command} -s $SERVERS $ACCESS`],
    kubernetes: [`kubectl ensemble ${command} $NAME -n $NS $ACCESS`],
  };
}

export const status = diagnosticCommand("status");
export const doctor = diagnosticCommand("doctor");
export const top = diagnosticCommand("top --once");

/** Runs a command of the shell. */
export function shell(line: string): Commands {
  return {
    machine: [`ensemble shell -s $SERVERS $ACCESS ${line}`],
    kubernetes: [`kubectl ensemble shell $NAME -n $NS $ACCESS -- ${line}`],
  };
}

/** Prints the member's matching log records. Fails without a match or a readable log. */
export function searchLog(pattern: string): Commands {
  return {
    machine: [`${JOURNAL} | grep -E '${pattern}'`],
    kubernetes: [`kubectl logs -n $NS $POD | grep -E '${pattern}'`],
  };
}

/** Like `searchLog`, but for all members where one command can read their logs. */
export function searchAllLogs(pattern: string): Commands {
  return {
    ...searchLog(pattern),
    compose: [`docker compose logs | grep -E '${pattern}'`],
    kubernetes: [`kubectl ensemble logs $NAME -n $NS --since 1h | grep -E '${pattern}'`],
  };
}

/** Returns the command that changes fields of an Ensemble's spec. */
export function patchSpec(spec: object): string {
  return `kubectl patch ensemble $NAME -n $NS --type=merge -p '${JSON.stringify({ spec })}'`;
}

/** Applies a key that needs no restart. On a machine, the reader has put it into the file. */
export function setLive(key: string, value: number): Commands {
  return {
    machine: ["sudo systemctl reload ensemble"],
    up: [`# Set ${key} in spec.config of the manifest. It applies automatically`],
    compose: [
      "docker compose exec $SERVICE ensemble reload",
      "# A changed variable needs a new container instead, one member at a time",
      `docker compose up --detach --no-deps ${ONE_SERVICE}`,
    ],
    kubernetes: [patchSpec({ config: { [key]: String(value) } })],
  };
}

export const largeParents = shell("find / --sort children --limit 10");

export const diskUsage: Commands = {
  machine: ["sudo df -h $DATA", "sudo du -ah -t 1M $DATA"],
  compose: ["df -h", "du -ah -t 1M"].map(
    (one) => `docker compose exec $SERVICE ${one} /data /datalog`,
  ),
  kubernetes: [
    "kubectl exec -n $NS $POD -- df -h /var/lib/ensemble/data",
    "kubectl exec -n $NS $POD -- du -ah -t 1M --exclude=lost+found /var/lib/ensemble",
  ],
};

export const whyStopped: Step = {
  text: "If a member is down, check the end of its log for the cause.",
  machine: [`${JOURNAL} -n 20`],
  up: ["tail $MEMBER/server.log $MEMBER/console.log"],
  compose: ["docker compose logs --tail 20 $SERVICE"],
  kubernetes: ["kubectl describe pod -n $NS $POD", "kubectl logs -n $NS $POD --previous --tail 10"],
};

export const startMember: Step = {
  text:
    "A member is stopped: fix the error in its log, and start it with its data. It catches up " +
    "automatically. `ensemble up` and Kubernetes restart members for you.",
};

export const RUN_STOPPED = "docker compose run --rm --no-deps $SERVICE";
export const MOVE_MEMBER = "kubectl ensemble move $NAME -n $NS --member $POD";

export const lostNode: Step = {
  text:
    "A member's node is lost: bring it back, or replace the member while a majority serves " +
    "without it. Without a majority, force-delete its pod only if the node is certainly off.",
  kubernetes: [MOVE_MEMBER],
};

export const growVolume: Step = {
  text:
    "The volume is too small: expand it, here to 20Gi. The StorageClass must allow expansion. " +
    "If the log has its own volume, raise `logVolume.size` instead.",
  kubernetes: [patchSpec({ storage: { size: "20Gi" } })],
};

export const purge: Step = {
  text:
    "Old snapshots and logs pile up: set `autopurge.purgeInterval=1`, and restart the member. It " +
    "then removes the files that it does not need. Never delete `log.*` files by hand.",
};

export const makeSpace: Step = {
  text:
    "Other files take the space: move them away, or expand the disk. The server does not need " +
    "`quarantine-*`, `given-up-*` or `before-*`, but they may have the only copy of some writes.",
};

export const moveLeader: Step = {
  text:
    "The member is the leader: transfer leadership. Clients keep their connections. After an " +
    "error, repeat it only if the member still leads.",
  machine: ["ensemble transfer-leader -s $SERVERS $ACCESS"],
  kubernetes: ["kubectl ensemble transfer-leader $NAME -n $NS"],
};

const MOVE_ASIDE = "mv $DATA/version-2 $DATA/before-$(date +%s)";
const MOVE_IF_PRESENT = `${RUN_STOPPED} /bin/sh -c "test ! -e $DATA/version-2 || ${MOVE_ASIDE}"`;

/** Gives a member an empty disk, which the leader fills. */
export const replaceData: readonly Step[] = [
  {
    text:
      "To replace the member's data, first check that all other members serve. Stop the member, " +
      "and move its data aside, in `dataLogDir` too. Under `ensemble up`, first stop the " +
      "whole command.",
    machine: ["sudo systemctl stop ensemble &&", `sudo ${MOVE_ASIDE}`],
    up: [MOVE_ASIDE.replaceAll("$DATA", "$MEMBER/data")],
    compose: [
      `docker compose stop ${ONE_SERVICE} &&`,
      `${MOVE_IF_PRESENT.replaceAll("$DATA", "/data")} &&`,
      MOVE_IF_PRESENT.replaceAll("$DATA", "/datalog"),
    ],
  },
  {
    text: "Note whether deletion protection is on, because the next step turns it off.",
    kubernetes: ["kubectl get ensemble $NAME -n $NS -o jsonpath='{.spec.deletionProtection}'"],
  },
  {
    text:
      "To replace the member's volume, first check that all other members are ready. The " +
      "operator replaces the pod, and the leader sends all data. The old volume is lost. " +
      "If the deletion is denied, repeat only that command: the patch can take a second to apply.",
    kubernetes: [
      patchSpec({ deletionProtection: false }),
      "kubectl delete pvc -n $NS data-$POD log-$POD --ignore-not-found --wait=false",
    ],
  },
  {
    text: "Turn deletion protection on again, if it was on before your first attempt.",
    kubernetes: [patchSpec({ deletionProtection: true })],
  },
];

export const limitClient: Step = {
  text:
    "One client causes the load: stop it, or ask its owner to. To protect other clients, " +
    "rate-limit it with `ensemble.limits`.",
};
