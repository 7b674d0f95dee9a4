# Daily backups of the cluster in kubernetes.yaml. They have their own volume, because a restore erases the volumes of the nodes.
# Change the image, and:
#
#   kubectl apply --filename kubernetes-backup.yaml
#
# To back up now:             kubectl create job backup-1 --from cronjob/phyxius-cache-backup
# To restore the last backup: kubectl create job restore-1 --from cronjob/phyxius-cache-restore
#
# Each backup replaces the one before it. For older generations, take snapshots of the volume.

apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # It has no label of the cluster, so it stays when you delete the claims of the nodes by their label.
  name: phyxius-cache-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # For two backups: the previous one stays until the new one is complete.
    requests: { storage: 2Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: phyxius-cache-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: phyxius-cache:1
              args: [backup, /var/backups/phyxius-cache/cache.snapshot, --host, phyxius-cache]
              env:
                - name: PHYXIUS_PASSWORD
                  valueFrom: { secretKeyRef: { name: phyxius-cache, key: password } }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /var/backups/phyxius-cache }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: phyxius-cache-backups }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: phyxius-cache-restore
spec:
  # This is only a template for `kubectl create job`, and never runs by itself.
  suspend: true
  schedule: "0 0 1 1 *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: restore
              image: phyxius-cache:1
              args: [restore, /var/backups/phyxius-cache/cache.snapshot, --host, phyxius-cache]
              env:
                - name: PHYXIUS_PASSWORD
                  valueFrom: { secretKeyRef: { name: phyxius-cache, key: password } }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /var/backups/phyxius-cache }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: phyxius-cache-backups }
