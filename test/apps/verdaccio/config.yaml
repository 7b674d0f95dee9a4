storage: ./storage
auth: { htpasswd: { file: ./htpasswd } }
packages: { "**": { access: $all, publish: $all } }
log: { type: stdout, format: json, level: warn }
