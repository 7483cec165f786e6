# Three hosts of samples/WebCounter. They need its image and certificates; see docs/guide/containers.md.
# After the first start, form the cluster once. A job or an init container would also replace lost data with an empty cluster.
#   kubectl exec counter-0 -- akkaraft form --contact counter@counter-0.counter:5001 --timeout 60
# Gives each pod the name POD.counter.
apiVersion: v1
kind: Service
metadata:
  name: counter
spec:
  clusterIP: None
  # A pod is ready only after an election, and the pods must find each other to hold one.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: counter }
  ports:
    - { name: raft, port: 5001, targetPort: raft }
---
# Sends clients only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: counter-client
spec:
  selector: { app.kubernetes.io/name: counter }
  ports:
    - { name: http, port: 8080, targetPort: http }
---
# Admits only these callers. A pod's own machine is always admitted, so the probes need no rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: counter
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: counter }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: raft }]
      from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: counter } }
        - podSelector: { matchLabels: { counter-operator: "true" } }
        - podSelector: { matchLabels: { counter-client: "true" } }
    - ports: [{ port: http }]
      from:
        - podSelector: { matchLabels: { counter-client: "true" } }
---
# Draining machines never takes away the majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: counter
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: counter }
---
# A rollout never takes away the majority. By itself, it ignores the disruption budget and the pods that it has not reached yet.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: counter-rollout
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    objectSelector:
      matchLabels: { app.kubernetes.io/name: counter }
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
  name: counter-rollout
spec:
  policyName: counter-rollout
  validationActions: [Deny]
  # The StatefulSet in the pod's namespace.
  paramRef: { name: counter, parameterNotFoundAction: Allow }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: counter
spec:
  serviceName: counter
  # Changing this number does not change the members. See docs/guide/containers.md.
  replicas: 3
  # No pod is ready by itself, so all must start at once.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: counter }
  template:
    metadata:
      labels: { app.kubernetes.io/name: counter }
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
                  matchLabels: { app.kubernetes.io/name: counter }
      containers:
        - name: counter
          image: counter:0.1.0
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: ASPNETCORE_URLS, value: "http://0.0.0.0:8080" }
            - { name: Raft__ServerId, value: $(POD_NAME) }
            - name: Raft__Members
              value: counter-0=counter-0.counter:5001,counter-1=counter-1.counter:5001,counter-2=counter-2.counter:5001
            - { name: Raft__BindAddress, value: $(POD_IP) }
            - { name: Raft__PublicName, value: $(POD_NAME).counter }
            - { name: Raft__Data, value: /var/lib/counter/data }
            - { name: Raft__Tls, value: /etc/tls/$(POD_NAME) }
            - { name: Raft__Trust, value: /etc/trust }
            # For the commands that an operator runs in the container.
            - { name: AKKARAFT_TLS_CA, value: /etc/trust/ca.crt }
            - { name: AKKARAFT_TLS_CERT, value: /etc/tls/$(POD_NAME)/tls.crt }
            - { name: AKKARAFT_TLS_KEY, value: /etc/tls/$(POD_NAME)/tls.key }
          ports:
            - { name: raft, containerPort: 5001 }
            - { name: http, containerPort: 8080 }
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
            - { name: data, mountPath: /var/lib/counter }
            # These mounts have no subPath, because Kubernetes would not update their files.
            - { name: trust, mountPath: /etc/trust, readOnly: true }
            - { name: tls, mountPath: /etc/tls, readOnly: true }
      volumes:
        - { name: trust, configMap: { name: counter-trust } }
        # Each pod uses its own secret. A StatefulSet cannot choose a secret by the pod's name, so it mounts them all.
        - name: tls
          projected:
            sources:
              - secret:
                  name: counter-0-tls
                  items: [{ key: tls.crt, path: counter-0/tls.crt }, { key: tls.key, path: counter-0/tls.key }]
              - secret:
                  name: counter-1-tls
                  items: [{ key: tls.crt, path: counter-1/tls.crt }, { key: tls.key, path: counter-1/tls.key }]
              - secret:
                  name: counter-2-tls
                  items: [{ key: tls.crt, path: counter-2/tls.crt }, { key: tls.key, path: counter-2/tls.key }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
