// Start with `pm2 start ecosystem.config.cjs`. Restart one worker at a time, by its id in `pm2 list`:
//
//   for id in 0 1 2; do
//     npx phyxius-cache safe-to-stop --http-port $((7500 + id)) --wait 5m && pm2 restart $id || break
//   done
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
