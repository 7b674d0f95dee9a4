// Start with `pm2 start ecosystem.config.cjs`. docs/cache/embedding.md explains how to restart the workers.
module.exports = {
  apps: [
    {
      name: "app",
      script: "app.mjs",
      exec_mode: "cluster",
      instances: 3,
      // By default PM2 kills a worker 1.6 s after its signal, which may be too soon for `leave`.
      kill_timeout: 30_000,
restart_delay: 1000,
    },
  ],
};
