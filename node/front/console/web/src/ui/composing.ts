/** Reports whether a key belongs to an input method, as for Japanese. Safari marks the Enter that ends a word only by its code. */
export const isComposing = (event: KeyboardEvent) => event.isComposing || event.keyCode === 229;
