/**
 * On a session, a watch request with this token cancels the watch with that id. It is not a valid
 * resume token.
 */
export const CANCEL_TOKEN: Uint8Array = Uint8Array.of(0)
