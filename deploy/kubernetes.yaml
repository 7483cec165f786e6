# Three akkaraft nodes. They need the image of deploy/Dockerfile and certificates; see docs/guide/containers.md.
# After the first start, form the cluster once. A job or an init container would also replace lost data with an empty cluster.
#   kubectl exec akkaraft-0 -- akkaraft form --contact akkaraft-0.akkaraft:4051 --timeout 60
apiVersion: v1
kind: ConfigMap
metadata:
  name: akkaraft
data:
  node.conf: |
    include "tls.conf"
    akka-raft.cluster-id = akkaraft
    akka-raft.members = [
      { id = akkaraft-0, address = "akkaraft-0.akkaraft:4051" }
      { id = akkaraft-1, address = "akkaraft-1.akkaraft:4051" }
      { id = akkaraft-2, address = "akkaraft-2.akkaraft:4051" }
    ]
    akka.remote.dot-netty.tcp.port = 4051
    akka-raft {
      data-directory = "/var/lib/akkaraft/data"
      tls { ca = "/etc/trust/ca.crt", client-ca = "/etc/trust/client-ca.crt", crl = "/etc/trust/crl.pem" }
      tls { certificate = "/etc/tls/"${akka-raft.server-id}"/tls.crt", key = "/etc/tls/"${akka-raft.server-id}"/tls.key" }
    }
    akkaraft {
      http.port = 9101
      etcd { port = 2379, cert-file = "/etc/tls/"${akka-raft.server-id}"/tls.crt", key-file = "/etc/tls/"${akka-raft.server-id}"/tls.key" }
      etcd { trusted-ca-file = "/etc/trust/client-ca.crt", client-crl-file = "/etc/trust/crl.pem" }
    }
---
# Gives each pod the name POD.akkaraft.
apiVersion: v1
kind: Service
metadata:
  name: akkaraft
spec:
  clusterIP: None
  # A pod is ready only after an election, and the pods must find each other to hold one.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: akkaraft }
  ports:
    - { name: raft, port: 4051, targetPort: raft }
---
# Sends clients only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: akkaraft-client
spec:
  selector: { app.kubernetes.io/name: akkaraft }
  ports:
    - { name: etcd, port: 2379, targetPort: etcd }
---
# Admits only these callers. A pod's own machine is always admitted, so the probes need no rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: akkaraft
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: akkaraft }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: raft }]
      from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: akkaraft } }
        - podSelector: { matchLabels: { akkaraft-operator: "true" } }
        - podSelector: { matchLabels: { akkaraft-client: "true" } }
    - ports: [{ port: etcd }]
      from:
        - podSelector: { matchLabels: { akkaraft-client: "true" } }
    - ports: [{ port: http }]
      from:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
---
# Draining machines never takes away the majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: akkaraft
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: akkaraft }
---
# A rollout never takes away the majority. By itself, it ignores the disruption budget and the pods that it has not reached yet.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: akkaraft-rollout
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    objectSelector:
      matchLabels: { app.kubernetes.io/name: akkaraft }
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
  matchConditions:
    # An operator can always delete a pod.
    - name: by-the-controller
      expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
    # The controller also deletes a pod that has failed, to start it again.
    - name: running
      expression: oldObject.status.phase == 'Running'
  variables:
    - name: readyOthers
      expression: >-
        params.status.?readyReplicas.orValue(0)
        - oldObject.status.?conditions.orValue([]).filter(each, each.type == 'Ready' && each.status == 'True').size()
  validations:
    - expression: variables.readyOthers >= params.spec.replicas - 1
      message: the rollout waits until all other pods are ready
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: akkaraft-rollout
spec:
  policyName: akkaraft-rollout
  validationActions: [Deny]
  # The StatefulSet in the pod's namespace.
  paramRef: { name: akkaraft, parameterNotFoundAction: Allow }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akkaraft
spec:
  serviceName: akkaraft
  # Changing this number does not change the members. See docs/guide/containers.md.
  replicas: 3
  # No pod is ready by itself, so all must start at once.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: akkaraft }
  template:
    metadata:
      labels: { app.kubernetes.io/name: akkaraft }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        # By default, each start would open the data files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: akkaraft }
      containers:
        - name: akkaraft
          image: akkaraft:0.1.0
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            # For the commands that an operator runs in the container.
            - { name: AKKARAFT_TLS_CA, value: /etc/trust/ca.crt }
            - { name: AKKARAFT_TLS_CERT, value: /etc/tls/$(POD_NAME)/tls.crt }
            - { name: AKKARAFT_TLS_KEY, value: /etc/tls/$(POD_NAME)/tls.key }
          args:
            - node
            - --config=/etc/akkaraft/node.conf
            - --id=$(POD_NAME)
            - --set=akka.remote.dot-netty.tcp.hostname=$(POD_IP)
            - --set=akka.remote.dot-netty.tcp.public-hostname=$(POD_NAME).akkaraft
            - --set=akkaraft.http.hostname=$(POD_IP)
            - --set=akkaraft.etcd.hostname=$(POD_IP)
            - --set=akkaraft.etcd.advertise-url=https://$(POD_NAME).akkaraft:2379
          ports:
            - { name: raft, containerPort: 4051 }
            - { name: etcd, containerPort: 2379 }
            - { name: http, containerPort: 9101 }
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 10, timeoutSeconds: 3, failureThreshold: 3 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          # There is no CPU limit, because throttling delays heartbeats.
          # The memory is enough for a state of 200 MiB. See "Memory" in docs/guide/tuning.md.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/akkaraft }
            # These mounts have no subPath, because Kubernetes would not update their files.
            - { name: trust, mountPath: /etc/trust, readOnly: true }
            - { name: tls, mountPath: /etc/tls, readOnly: true }
            - { name: config, mountPath: /etc/akkaraft, readOnly: true }
      volumes:
        - { name: trust, configMap: { name: akkaraft-trust } }
        # Each pod uses its own secret. A StatefulSet cannot choose a secret by the pod's name, so it mounts them all.
        - name: tls
          projected:
            sources:
              - secret:
                  name: akkaraft-0-tls
                  items: [{ key: tls.crt, path: akkaraft-0/tls.crt }, { key: tls.key, path: akkaraft-0/tls.key }]
              - secret:
                  name: akkaraft-1-tls
                  items: [{ key: tls.crt, path: akkaraft-1/tls.crt }, { key: tls.key, path: akkaraft-1/tls.key }]
              - secret:
                  name: akkaraft-2-tls
                  items: [{ key: tls.crt, path: akkaraft-2/tls.crt }, { key: tls.key, path: akkaraft-2/tls.key }]
        - { name: config, configMap: { name: akkaraft } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
