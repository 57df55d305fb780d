/** Shows the selected node while it changes. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatBytes, formatCount } from "../../../base/index.ts";
import type { NodeView } from "../../api/tree.ts";
import { ExportButton } from "../backups/export-button.tsx";
import { ImportDialog } from "../backups/import-dialog.tsx";
import { hrefOf } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Plain, Problem, Time } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { AclSection } from "./acl-section.tsx";
import { CreateDialog } from "./create-dialog.tsx";
import { DeleteDialog } from "./delete-dialog.tsx";
import { useDrafts } from "./drafts.ts";
import { ancestorsOf, nameOf } from "./node-path.ts";
import { ValueSection } from "./value-section.tsx";

export function NodePane({ path }: { readonly path: string }): JSX.Element {
  const { result: node, failure, reload } = useCall("followNode", { path });
  // Kept here, because the node may be gone before the dialog gets its response.
  const [deleted, setDeleted] = useState<string | null>(null);
  return (
    <>
      <div class="row">
        <h2 class="grow mono trail">
          {ancestorsOf(path).map((above) => (
            <>
              <a href={hrefOf("tree", above)} aria-label={above === "/" ? "Root" : undefined}>
                <Plain text={nameOf(above)} />
              </a>
              {above !== "/" && "/"}
            </>
          ))}
          <Plain text={nameOf(path)} />
        </h2>
        {node !== undefined && (
          <span class={failure ? "badge warn" : "badge good"}>{failure ? "not live" : "live"}</span>
        )}
      </div>
      <Problem of={failure} />
      <FailedSaves shown={path} />
      {node === null && (
        <p class="note">This znode does not exist. It appears here when it does.</p>
      )}
      {node && <NodeActions node={node} onDelete={() => setDeleted(path)} />}
      {deleted === path && <DeleteDialog path={path} onClose={() => setDeleted(null)} />}
      {node !== undefined && <ValueSection path={path} node={node} onSaved={reload} />}
      {node && <AclSection node={node} onSaved={reload} />}
      {node && <StatSection node={node} />}
    </>
  );
}

/** A save may fail after the user has gone on to another node. */
function FailedSaves({ shown }: { readonly shown: string }): JSX.Element {
  const failed = [...useDrafts()].filter(([path, { failure }]) => failure && path !== shown);
  return (
    <>
      {failed.map(([path]) => (
        <p key={path} class="problem" role="alert">
          Saving{" "}
          <a href={hrefOf("tree", path)}>
            <Plain text={path} />
          </a>{" "}
          failed. Your edit is still there.
        </p>
      ))}
    </>
  );
}

function NodeActions({
  node: { path, owner },
  onDelete,
}: {
  readonly node: NodeView;
  readonly onDelete: () => void;
}): JSX.Element {
  const [dialog, setDialog] = useState<"create" | "import" | null>(null);
  const close = (): void => setDialog(null);
  const noChildren = owner === null ? null : "An ephemeral znode cannot have children";
  const notExported = owner === null ? null : "Ephemeral znodes are not exported";
  const notDeletable = path === "/" ? "The root cannot be deleted" : null;
  return (
    <div class="row">
      <Button needs="edit" blockedBy={noChildren} onClick={() => setDialog("create")}>
        New child…
      </Button>
      <Button needs="edit" look="danger" blockedBy={notDeletable} onClick={onDelete}>
        Delete…
      </Button>
      <Button needs="edit" onClick={() => setDialog("import")}>
        Import…
      </Button>
      <ExportButton key={path} path={path} when={null} blockedBy={notExported} />
      {dialog === "import" && <ImportDialog path={path} onClose={close} />}
      {dialog === "create" && <CreateDialog parent={path} onClose={close} />}
    </div>
  );
}

function StatSection({ node }: { readonly node: NodeView }): JSX.Element {
  const timestamp = (ms: number, zxid: string) => (
    <dd>
      {ms === 0 ? "with the ensemble" : <Time ms={ms} />} <code class="weak">{zxid}</code>
    </dd>
  );
  return (
    <section class="stack part" aria-label="Stat">
      <h3>Stat</h3>
      <dl class="facts">
        {node.owner !== null && (
          <>
            <dt>Ephemeral owner</dt>
            <dd class="mono">
              <a href={hrefOf("clients", "/", { filter: node.owner })}>{node.owner}</a>
            </dd>
          </>
        )}
        <dt>Size</dt>
        <dd>{formatBytes(node.bytes)}</dd>
        <dt>Children</dt>
        <dd>{formatCount(node.children)}</dd>
        <dt>Versions</dt>
        <dd>
          value {node.version}, children {node.childVersion}, ACL {node.aclVersion}
        </dd>
        <dt>Changed</dt>
        {timestamp(node.changedMs, node.changed)}
        <dt>Created</dt>
        {timestamp(node.createdMs, node.created)}
      </dl>
    </section>
  );
}
