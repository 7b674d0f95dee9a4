# The image for compose.yaml and kubernetes.yaml. Beside this file it needs the package, which
# `npm run pack:cache` makes in a checkout. In a project that has installed it:
#
#   npm pack ./node_modules/phyxius-cache
#   docker build --tag phyxius-cache:1 .
FROM node:24-slim

COPY phyxius-cache-*.tgz /tmp/
RUN npm install --global /tmp/phyxius-cache-*.tgz \
  && npm cache clean --force \
  && install --directory --owner=node --group=node /var/lib/phyxius-cache /var/backups/phyxius-cache

# The user `node`, as a number: Kubernetes cannot tell from a name that it is not root.
USER 1000:1000
EXPOSE 6379 7379 7400
ENTRYPOINT ["phyxius-cache"]
