module.exports = async (app) => void app.decorate("notes", new Map());
