/** Turns one statement of a declaration file into what users see: no member tagged as internal. */
import ts from "typescript";

interface PublicView {
  readonly text: string;
  /** The names that the text takes from its file, or from the global scope. */
  readonly usedNames: readonly string[];
}

export function declaredNames(statement: ts.Statement): string[] {
  const declarations = ts.isVariableStatement(statement)
    ? statement.declarationList.declarations
    : [statement as ts.DeclarationStatement];
  return declarations.flatMap(({ name }) => name?.getText() ?? []);
}

export function publicView(statement: ts.Statement): PublicView {
  let text = statement.getFullText();
  const usedNames: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isImportTypeNode(node)) throw new Error(`Expected an import for ${node.getText()}`);
    if (isInternalMember(node)) {
      // Without any constructor, a class would get a public one.
      const rest = ts.isConstructorDeclaration(node) ? "\n    protected constructor();" : "";
      text = text.replace(node.getFullText(), rest);
      return;
    }
    const name = usedNameOf(node);
    if (name !== undefined && !isTypeParameter(name, node)) usedNames.push(name);
    node.forEachChild(visit);
  };
  visit(statement);
  // TypeScript 5 refuses `#private` with its default target. A private name has the same effect.
  text = text.replace("#private;", `private "#${declaredNames(statement).join()}";`);
  return { text: text.trim(), usedNames };
}

function isInternalMember(node: ts.Node): boolean {
  if (!ts.isClassElement(node) && !ts.isTypeElement(node)) return false;
  return ts.getJSDocTags(node).some(({ tagName }) => tagName.text === "internal");
}

/** Of a dotted name, returns the first part. */
function usedNameOf(node: ts.Node): string | undefined {
  let name: ts.Node | undefined;
  if (ts.isTypeReferenceNode(node)) name = node.typeName;
  if (ts.isTypeQueryNode(node)) name = node.exprName;
  if (ts.isExpressionWithTypeArguments(node)) name = node.expression;
  if (ts.isComputedPropertyName(node)) name = node.expression;
  return name?.getText().split(".")[0];
}

function isTypeParameter(name: string, user: ts.Node): boolean {
  const declares = (node: ts.Node): boolean | undefined =>
    node.forEachChild((child) => ts.isTypeParameterDeclaration(child) && child.name.text === name);
  return ts.findAncestor(user, (node) => declares(node) === true) !== undefined;
}
