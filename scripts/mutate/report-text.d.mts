export function reportText(report: { readonly files: object }): string;
