/** Metrics of the server's disks and memory. They have values only with the Prometheus provider. */
import { gauge, type LabelledRow, type MetricRow } from "./metric-row.ts";

function byFolder(name: string, help: string, metric: "freeBytes" | "sizeBytes"): LabelledRow {
  const readAll: LabelledRow["readAll"] = ({ machine }) =>
    (machine?.disks ?? []).map((disk) => [disk.folder, disk[metric]] as const);
  return { type: "gauge", name, help, label: "folder", readAll };
}

export const machineRows: readonly MetricRow[] = [
  byFolder(
    "ensemble_disk_free_bytes",
    "Free space on the data or log disk; only with Prometheus",
    "freeBytes",
  ),
  byFolder("ensemble_disk_size_bytes", "Disk size; only with Prometheus", "sizeBytes"),
  gauge(
    "ensemble_memory_limit_bytes",
    "Memory of the container, or else of the machine; only with Prometheus",
    (at) => at.machine?.memoryLimitBytes ?? null,
  ),
];
