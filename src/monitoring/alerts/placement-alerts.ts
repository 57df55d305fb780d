/** Alerts about where members run. Only the operator knows their nodes and zones. */
import type { Alert } from "../alert.ts";
import { MOVE_MEMBER, patchSpec, status } from "./steps.ts";

const SHOW_TOLERANCE =
  "kubectl get ensembles -A -o 'custom-columns=NS:.metadata.namespace,NAME:.metadata.name," +
  `PLACES:.status.conditions[?(@.type=="FaultTolerant")].message'`;

const majorityInOnePlace: Alert = {
  name: "EnsembleMajorityInOnePlace",
  source: "operator",
  severity: "warning",
  expression:
    "max without (job, instance, pod, reason) " +
    '(ensemble_operator_condition{$scope,reason=~"MajorityOnNode|MajorityInZone"})',
  minutes: 15,
  condition: "the quorum depends on one node or one zone",
  summary: "The loss of one node or zone would stop {{ $labels.object }}",
  meaning:
    "So many voters run on one node, or in one zone, that the others cannot form a quorum. " +
    "This can remain after a member was moved or replaced while a node was down.",
  impact: "Clients are not affected yet. If that node or zone fails, the ensemble stops serving.",
  diagnosis: [
    {
      text: "Check the FaultTolerant condition. It names the node or zone, and its members.",
      kubernetes: [SHOW_TOLERANCE],
    },
    { text: "See the node and the zone of each member.", kubernetes: status.kubernetes },
  ],
  mitigation: [
    {
      text:
        "The majority is in one zone, and the Ensemble does not spread over zones: turn that on " +
        "first. The members restart one at a time, and stay with their volumes.",
      kubernetes: [patchSpec({ placement: { spreadOverZones: true } })],
    },
    {
      text: "Another node or zone has capacity: move one of the members.",
      kubernetes: [MOVE_MEMBER],
    },
    {
      text:
        "The cluster has fewer than three zones, and you accept that: tell the operator to " +
        "ignore zones.",
      kubernetes: [patchSpec({ placement: { spreadOverZones: false } })],
    },
  ],
  pages: ["kubernetes/nodes.md"],
};

export const placementAlerts = [majorityInOnePlace];
