/** The field that is set in a message with only a oneof. A decoded message has it in `kind`. */
export function kindOf<Kind extends string>(
  message: { kind?: Kind } | null | undefined,
): Kind | undefined {
  const fields = Object.entries<unknown>(message ?? {})
  return fields.find(([, value]) => value !== null && value !== undefined)?.[0] as Kind | undefined
}
