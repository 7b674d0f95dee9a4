openapi: 3.1.0
info: { title: Notes, version: "1" }
paths:
  /notes:
    post:
      operationId: addNote
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Note" } } }
      responses: { "201": { $ref: "#/components/responses/Note" } }
  /notes/{id}:
    parameters: [{ name: id, in: path, required: true, schema: { type: string, format: uuid } }]
    get:
      operationId: getNote
      responses: { "200": { $ref: "#/components/responses/Note" }, "404": { description: No such note } }
    delete:
      operationId: deleteNote
      responses: { "204": { description: Deleted } }
components:
  responses:
    Note:
      description: The note
      content: { application/json: { schema: { $ref: "#/components/schemas/Note" } } }
  schemas:
    Note:
      type: object
      required: [id, text]
      properties:
        id: { type: string, format: uuid, readOnly: true }
        text: { type: string, minLength: 1 }
        stars: { type: integer, minimum: 1, maximum: 5 }
