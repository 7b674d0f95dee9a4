# The Linux in which cache-sim runs installed servers. It holds no file of the project.
# This image has the C compiler that they need.
FROM docker.io/library/node:__NODE__-bookworm
ARG DEBIAN_FRONTEND=noninteractive
ENV COREPACK_ENABLE_DOWNLOAD_PROMPT=0

# The mounted repository may seem to belong to another user.
RUN git config --system safe.directory '*'

__STEPS__

# A new volume gets the mode of the folder that it covers.
RUN __FOLDERS__
