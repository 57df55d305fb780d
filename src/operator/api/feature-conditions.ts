/** The conditions about placement, memory, alerts, TLS, imports and recoveries. */

export const HIBERNATED = "`spec.hibernated` is set; no member runs.";
export const PAUSED = "`spec.paused` is set; the operator changes no member.";

export const FEATURE_CONDITIONS = {
  FaultTolerant: {
    meaning: "The voters are placed so that a quorum survives the loss of any one node or zone.",
    reasons: {
      SpreadOverZones: { status: "True", meaning: "The quorum depends on no node and no zone." },
      SpreadOverNodes: {
        status: "True",
        meaning:
          "The quorum depends on no node. The nodes have no zones, or " +
          "`spec.placement.spreadOverZones` is false.",
      },
      MajorityOnNode: {
        status: "False",
        meaning: "No quorum is left without one node: move a member.",
      },
      MajorityInZone: {
        status: "False",
        meaning: "No quorum is left without one zone: move a member.",
      },
      TooFewVoters: { status: "False", meaning: "Fewer than three voters survive no loss." },
      NotPlaced: { status: "Unknown", meaning: "A voter has no node yet." },
      ZonesUnknown: {
        status: "Unknown",
        meaning: "The operator cannot read the nodes, or only some of them have a zone.",
      },
    },
  },
  MemorySufficient: {
    meaning:
      "The members have enough memory for the data. It appears when a leader first reports " +
      "that, or a member is killed for memory.",
    reasons: {
      Sufficient: { status: "True", meaning: "The data takes less than 80 % of its room." },
      NearlyFull: { status: "False", meaning: "The data will soon have no more room." },
      WritesRefused: { status: "False", meaning: "Writes that add data are refused." },
      OOMKilled: {
        status: "False",
        meaning: "A member was killed for memory in the last hour, or has not run since.",
      },
      NotObserved: { status: "Unknown", meaning: "No leader reports the room for data." },
    },
  },
  Healthy: {
    meaning:
      "No member finds the condition of an alert in its own figures. It appears when a member " +
      "first reports that. The operator does not act on it.",
    reasons: {
      NoAlert: { status: "True", meaning: "No member that answers reports an alert." },
      MemberWarning: {
        status: "False",
        meaning: "A member has had a warning for five minutes. The message names its runbook.",
      },
      MemberFault: { status: "False", meaning: "As in `Degraded`." },
      NotObserved: { status: "Unknown", meaning: "No member reports its alerts." },
    },
  },
  TlsInSync: {
    meaning: "The members have the TLS and the certificates that `spec.tls` asks for.",
    reasons: {
      InSync: { status: "True", meaning: "Members use TLS, and no certificate is changing." },
      Off: { status: "True", meaning: "Members use no TLS, and the spec does not ask for it." },
      Switching: { status: "False", meaning: "TLS is being turned on or off." },
      Rotating: { status: "False", meaning: "A certificate or an authority is being replaced." },
      AwaitingClients: {
        status: "False",
        meaning: "Clients get time to change their authority; the message says how long.",
      },
      SecretUnusable: { status: "False", meaning: "As in `Degraded`." },
    },
  },
  Imported: {
    meaning:
      "The ensemble has replaced the servers in `spec.bootstrap.import`. Only ensembles " +
      "that started with an import have this condition.",
    reasons: {
      OldServersMayGo: {
        status: "True",
        meaning: "The old servers are no longer members: stop them.",
      },
      Joining: {
        status: "False",
        meaning: "Members start to follow the old servers, one at a time and without a vote.",
      },
      Joined: {
        status: "False",
        meaning:
          "All members have all data. The old servers remain the only voters until " +
          "`spec.bootstrap.import.takeOver` is true.",
      },
      TakingOver: { status: "False", meaning: "The members are getting their votes." },
      NoQuorum: {
        status: "False",
        meaning: "No quorum serves, or none answers the operator.",
      },
      ServersUnreachable: {
        status: "False",
        meaning:
          "A client address in `servers` does not answer, or does not answer `srvr`. Add " +
          "`srvr` to `4lw.commands.whitelist` of the old servers.",
      },
      ServersUnlisted: {
        status: "False",
        meaning: "One of the old servers is not in `servers`: add its client address.",
      },
      NotAnEnsemble: {
        status: "False",
        meaning:
          "Members cannot join a standalone server, or a quorum with groups and weights. First " +
          "turn it into an ensemble with a simple majority.",
      },
      AddressesUnusable: {
        status: "False",
        meaning:
          "A `server.N` line has the address 0.0.0.0, where others cannot find the server. Set " +
          "its own address.",
      },
      ReconfigDisabled: {
        status: "False",
        meaning: "The old servers need `reconfigEnabled=true`: set it and restart them.",
      },
      NotAllowed: {
        status: "False",
        meaning:
          "The user of `authSecretName` may not reconfigure the old servers: use the super user, " +
          "or one whom the access control list of `/zookeeper/config` lets write.",
      },
      IdsTaken: {
        status: "False",
        meaning:
          "Members get the ids after those of the old servers, up to 99. There are not enough " +
          "left.",
      },
    },
  },
  Recovered: {
    meaning:
      "The ensemble continued with the data of one member after the loss of its quorum. " +
      "Present only after `spec.recovery` was set, after a restore, and in a copy.",
    reasons: {
      Recovered: {
        status: "True",
        meaning: "Done. `status.recovery` reports what may be lost. Remove `spec.recovery`.",
      },
      Recovering: {
        status: "False",
        meaning:
          "The survivor or a copy starts a new ensemble, or the members switch to restored data.",
      },
      NothingLost: {
        status: "False",
        meaning: "Refused: there is a leader, or the ensemble has not served yet.",
      },
      QuorumMayReturn: {
        status: "False",
        meaning:
          "Refused: enough members may still have their volumes to form a quorum. Delete the " +
          "claims of volumes that are lost permanently.",
      },
      MembersSilent: {
        status: "False",
        meaning:
          "Refused: a member that may still have its volume does not answer. Bring it back, or " +
          "delete its claim.",
      },
      SurvivorUnfit: {
        status: "False",
        meaning:
          "Refused: the survivor is not a voting member, does not answer, or lacks complete " +
          "data.",
      },
      SurvivorBehind: {
        status: "False",
        meaning: "Refused: another member has newer data than the survivor.",
      },
      ConsentOutdated: {
        status: "False",
        meaning:
          "Refused: `spec.recovery` does not name the current ensemble or the survivor's last " +
          "transaction.",
      },
      NotAccepted: {
        status: "False",
        meaning:
          "Possible. The message reports what may be lost; to accept it, set " +
          "`spec.recovery.acceptDataLoss`.",
      },
      Paused: { status: "False", meaning: PAUSED },
      Hibernated: { status: "False", meaning: HIBERNATED },
    },
  },
} as const;
