/** Something that is wrong with the settings of a machine from the shelf. The message says where in them. */
export class ShelfError extends Error {
  override readonly name = "ShelfError";
}
