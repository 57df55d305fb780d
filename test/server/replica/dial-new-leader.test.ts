/** A replica whose election votes are scripted, so that all of them arrive in one turn. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Replica } from "../../../src/server/replica/replica.ts";
import { PeerState } from "../../../src/wire/index.ts";
import { startInProcess } from "../../integration/support/in-process-server.ts";
import { findMemberPorts } from "../../support/ensemble/member-layout.ts";

/** Starts server 1 of two. `lines` has those of three. */
async function startReplica(settings = "") {
  const ports = await Promise.all([1, 2, 3].map(() => findMemberPorts()));
  const lines = ports.map(
    ({ quorum, election }, at) => `server.${at + 1}=127.0.0.1:${quorum}:${election}:participant\n`,
  );
  const start = vi.spyOn(Replica.prototype, "start");
  onTestFinished(() => start.mockRestore());
  await startInProcess(
    `${lines.slice(0, 2).join("")}reconfigEnabled=true\nadmin.enableServer=false\n${settings}`,
  );
  const [replica] = start.mock.contexts as [Replica];
  return { replica, lines, ports };
}

test("the vote of a non-member brings no configuration", async () => {
  const { replica, lines } = await startReplica();
  const config = `${lines.join("")}version=100000002`;
  const vote = { leader: 2n, zxid: 0x100000003n, electionEpoch: 5n, peerEpoch: 1n, config };
  replica.receiveNotification(3n, { ...vote, state: PeerState.looking });
  expect(replica.peer.membership.voters).toEqual([1n, 2n]);
  replica.receiveNotification(2n, { ...vote, state: PeerState.looking });
  expect(replica.peer.membership.voters).toEqual([1n, 2n, 3n]);
});

test("a server dials a leader that was introduced and elected in the same turn", async () => {
  const { replica, lines, ports } = await startReplica("ensemble.joiners=true");
  const dial = vi.spyOn(replica.links, "dial").mockReturnValue();
  const vote = {
    state: PeerState.looking,
    leader: 3n,
    zxid: 0x100000003n,
    electionEpoch: 5n,
    peerEpoch: 1n,
    config: null,
    proposedConfig: `${lines.join("")}version=100000002`,
  };
  for (const from of [2n, 3n]) replica.receiveNotification(from, vote);
  expect(replica.peer.role).toBe("following");
  await expect
    .poll(() => dial.mock.calls[0]?.[1])
    .toEqual({ host: "127.0.0.1", port: ports[2]?.quorum });
});
