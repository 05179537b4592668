# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fields of the configurations for kubeadm, the kubelet and kube-proxy, with their types and versions.

kubeadm's fields are those of its newest API, v1beta4, and those that only older APIs have. Sources: the Go types of
v1beta2 (Kubernetes 1.20.2), v1beta3 and v1beta4 (1.36.0), and the release notes. The kubelet's and kube-proxy's fields
come from the Go types of 1.20.2 and 1.36.0. Later ones come from the release notes. If only one of these two
versions has a field, the field is accepted for every version between them. The unit tests compare this table with the
APIs' own types in tests/unit/fixtures/api.

A field is written as "TYPE", "TYPE | from 1.31" or "TYPE | to 1.21". TYPE is an object of this table, a type of
``values``, or "list of" or "map of" one of them.
"""

from __future__ import annotations

import functools
import re
from typing import NamedTuple

from .._common import versions

TYPES: dict[str, dict[str, str]] = {
    # kubeadm.
    "APIEndpoint": {
        "advertiseAddress": "address",
        "bindPort": "port",
    },
    "APIServer": {
        "certSANs": "list of SAN",
        "extraArgs": "arguments",
        "extraEnvs": "list of EnvVar | from 1.31",
        "extraVolumes": "list of HostPathMount",
    },
    "BootstrapToken": {
        "description": "text",
        "expires": "time",
        "groups": "list of token group",
        "token": "token",
        "ttl": "duration",
        "usages": "list of token usage",
    },
    "BootstrapTokenDiscovery": {
        "apiServerEndpoint": "endpoint",
        "caCertHashes": "list of hash",
        "token": "token",
        "unsafeSkipCAVerification": "flag",
    },
    "ClusterConfiguration": {
        "apiServer": "APIServer",
        "caCertificateValidityPeriod": "duration | from 1.31",
        "certificateValidityPeriod": "duration | from 1.31",
        "certificatesDir": "path",
        "clusterName": "text",
        "controlPlaneEndpoint": "text",
        "controllerManager": "ControlPlaneComponent",
        "dns": "DNS",
        "encryptionAlgorithm": "encryption algorithm | from 1.31",
        "etcd": "Etcd",
        "featureGates": "map of flag",
        "imageRepository": "images",
        "kubernetesVersion": "text",
        "networking": "Networking",
        "proxy": "Proxy | from 1.31",
        "scheduler": "ControlPlaneComponent",
        "useHyperKubeImage": "flag | to 1.21",
    },
    "ConfigMapKeySelector": {
        "key": "text",
        "name": "text",
        "optional": "flag",
    },
    "ControlPlaneComponent": {
        "extraArgs": "arguments",
        "extraEnvs": "list of EnvVar | from 1.31",
        "extraVolumes": "list of HostPathMount",
    },
    "DNS": {
        "disabled": "flag | from 1.31",
        "imageRepository": "images",
        "imageTag": "text",
        "type": "DNS type | to 1.21",
    },
    "Discovery": {
        "bootstrapToken": "BootstrapTokenDiscovery",
        "file": "FileDiscovery",
        "tlsBootstrapToken": "token",
    },
    "EnvVar": {
        "name": "text",
        "value": "text",
        "valueFrom": "EnvVarSource",
    },
    "EnvVarSource": {
        "configMapKeyRef": "ConfigMapKeySelector",
        "fieldRef": "ObjectFieldSelector",
        "fileKeyRef": "FileKeySelector",
        "resourceFieldRef": "ResourceFieldSelector",
        "secretKeyRef": "SecretKeySelector",
    },
    "Etcd": {
        "external": "ExternalEtcd",
        "local": "LocalEtcd",
    },
    "ExternalEtcd": {
        "caFile": "path",
        "certFile": "path",
        "endpoints": "list of url",
        "httpEndpoints": "list of url | from 1.35",
        "keyFile": "path",
    },
    "FileDiscovery": {
        "kubeConfigPath": "path or url",
    },
    "FileKeySelector": {
        "key": "text",
        "optional": "flag",
        "path": "text",
        "volumeName": "text",
    },
    "HostPathMount": {
        "hostPath": "path",
        "mountPath": "path",
        "name": "text",
        "pathType": "path type",
        "readOnly": "flag",
    },
    "InitConfiguration": {
        "bootstrapTokens": "list of BootstrapToken",
        "certificateKey": "key",
        "dryRun": "flag | from 1.31",
        "localAPIEndpoint": "APIEndpoint",
        "nodeRegistration": "NodeRegistrationOptions",
        "patches": "Patches",
        "skipPhases": "list of text",
        "timeouts": "InitTimeouts",
    },
    "InitTimeouts": {
        "controlPlaneComponentHealthCheck": "duration",
        "discovery": "duration | from 1.31",
        "etcdAPICall": "duration | from 1.31",
        "kubeletHealthCheck": "duration | from 1.31",
        "kubernetesAPICall": "duration | from 1.31",
        "tlsBootstrap": "duration | from 1.31",
        "upgradeManifests": "duration | from 1.31",
    },
    "JoinConfiguration": {
        "caCertPath": "path",
        "controlPlane": "JoinControlPlane",
        "discovery": "Discovery",
        "dryRun": "flag | from 1.31",
        "nodeRegistration": "NodeRegistrationOptions",
        "patches": "Patches",
        "skipPhases": "list of text",
        "timeouts": "JoinTimeouts",
    },
    "JoinControlPlane": {
        "certificateKey": "key",
        "localAPIEndpoint": "APIEndpoint",
    },
    "JoinTimeouts": {
        "controlPlaneComponentHealthCheck": "duration | from 1.31",
        "discovery": "duration",
        "etcdAPICall": "duration | from 1.31",
        "kubeletHealthCheck": "duration | from 1.31",
        "kubernetesAPICall": "duration | from 1.31",
        "tlsBootstrap": "duration | from 1.31",
        "upgradeManifests": "duration | from 1.31",
    },
    "LocalEtcd": {
        "dataDir": "path",
        "extraArgs": "arguments",
        "extraEnvs": "list of EnvVar | from 1.31",
        "imageRepository": "images",
        "imageTag": "text",
        "peerCertSANs": "list of SAN",
        "serverCertSANs": "list of SAN",
    },
    "Networking": {
        "dnsDomain": "domain",
        "podSubnet": "text",
        "serviceSubnet": "text",
    },
    "NodeRegistrationOptions": {
        "criSocket": "socket",
        "ignorePreflightErrors": "list of text",
        "imagePullPolicy": "pull policy | from 1.22",
        "imagePullSerial": "flag | from 1.31",
        "kubeletExtraArgs": "arguments",
        "name": "node name",
        "taints": "list of Taint",
    },
    "ObjectFieldSelector": {
        "apiVersion": "text",
        "fieldPath": "text",
    },
    "Patches": {
        "directory": "path",
    },
    "Proxy": {
        "disabled": "flag",
    },
    "ResourceFieldSelector": {
        "containerName": "text",
        "divisor": "quantity",
        "resource": "text",
    },
    "SecretKeySelector": {
        "key": "text",
        "name": "text",
        "optional": "flag",
    },
    "Taint": {
        "effect": "taint effect",
        "key": "text",
        "timeAdded": "time",
        "value": "text",
    },
    # The kubelet.
    "CrashLoopBackOffConfig": {
        "maxContainerRestartPeriod": "duration",
    },
    "FormatOptions": {
        "json": "JSONOptions",
        "text": "TextOptions",
    },
    "JSONOptions": {
        "infoBufferSize": "quantity",
        "splitStream": "flag",
    },
    "KubeletAnonymousAuthentication": {
        "enabled": "flag",
    },
    "KubeletAuthentication": {
        "anonymous": "KubeletAnonymousAuthentication",
        "webhook": "KubeletWebhookAuthentication",
        "x509": "KubeletX509Authentication",
    },
    "KubeletAuthorization": {
        "mode": "text",
        "webhook": "KubeletWebhookAuthorization",
    },
    "KubeletConfiguration": {
        "address": "text",
        "allowedUnsafeSysctls": "list of text",
        "authentication": "KubeletAuthentication",
        "authorization": "KubeletAuthorization",
        "cgroupDriver": "cgroup driver",
        "cgroupRoot": "text",
        "cgroupsPerQOS": "flag",
        "clientCertificateKeyAlgorithm": "encryption algorithm | from 1.38",
        "clusterDNS": "list of address",
        "clusterDomain": "text",
        "configMapAndSecretChangeDetectionStrategy": "text",
        "containerLogMaxFiles": "count",
        "containerLogMaxSize": "text",
        "containerLogMaxWorkers": "count | from 1.21",
        "containerLogMonitorInterval": "duration | from 1.21",
        "containerRuntimeEndpoint": "text | from 1.21",
        "contentType": "text",
        "cpuCFSQuota": "flag",
        "cpuCFSQuotaPeriod": "duration",
        "cpuManagerPolicy": "text",
        "cpuManagerPolicyOptions": "map of text | from 1.21",
        "cpuManagerReconcilePeriod": "duration",
        "crashLoopBackOff": "CrashLoopBackOffConfig | from 1.21",
        "defaultPodSysctls": "map of text | from 1.37",
        "enableContentionProfiling": "flag",
        "enableControllerAttachDetach": "flag",
        "enableDebugFlagsHandler": "flag | from 1.21",
        "enableDebuggingHandlers": "flag",
        "enableProfilingHandler": "flag | from 1.21",
        "enableServer": "flag",
        "enableSystemLogHandler": "flag",
        "enableSystemLogQuery": "flag | from 1.21",
        "enforceNodeAllocatable": "list of text",
        "eventBurst": "count",
        "eventRecordQPS": "count",
        "evictionHard": "map of text",
        "evictionMaxPodGracePeriod": "number",
        "evictionMinimumReclaim": "map of text",
        "evictionPressureTransitionPeriod": "duration",
        "evictionSoft": "map of text",
        "evictionSoftGracePeriod": "map of text",
        "failCgroupV1": "flag | from 1.31",
        "failSwapOn": "flag",
        "featureGates": "map of flag",
        "fileCheckFrequency": "duration",
        "hairpinMode": "text",
        "healthzBindAddress": "text",
        "healthzPort": "port or 0",
        "httpCheckFrequency": "duration",
        "imageGCHighThresholdPercent": "percent",
        "imageGCLowThresholdPercent": "percent",
        "imageMaximumGCAge": "duration | from 1.21",
        "imageMinimumGCAge": "duration",
        "imagePullCredentialsVerificationPolicy": "text | from 1.21",
        "imageServiceEndpoint": "text | from 1.21",
        "iptablesDropBit": "number",
        "iptablesMasqueradeBit": "number",
        "kernelMemcgNotification": "flag",
        "kubeAPIBurst": "count",
        "kubeAPIQPS": "count",
        "kubeReserved": "map of text",
        "kubeReservedCgroup": "text",
        "kubeletCgroups": "text",
        "localStorageCapacityIsolation": "flag | from 1.21",
        "logging": "LoggingConfiguration",
        "makeIPTablesUtilChains": "flag",
        "maxOpenFiles": "count",
        "maxParallelImagePulls": "count | from 1.21",
        "maxPods": "count",
        "memoryManagerPolicy": "text | from 1.21",
        "memoryReservationPolicy": "text | from 1.21",
        "memorySwap": "MemorySwapConfiguration | from 1.22",
        "memoryThrottlingFactor": "decimal | from 1.21",
        "mergeDefaultEvictionSettings": "flag | from 1.21",
        "nodeLeaseDurationSeconds": "count",
        "nodeStatusMaxImages": "number",
        "nodeStatusReportFrequency": "duration",
        "nodeStatusUpdateFrequency": "duration",
        "oomScoreAdj": "number",
        "podCIDR": "text",
        "podLogsDir": "text | from 1.21",
        "podPidsLimit": "number",
        "podsPerCore": "count",
        "port": "port or 0",
        "preloadedImagesVerificationAllowlist": "list of text | from 1.21",
        "protectKernelDefaults": "flag",
        "providerID": "text",
        "qosReserved": "map of text",
        "readOnlyPort": "port or 0",
        "registerNode": "flag | from 1.21",
        "registerWithTaints": "list of Taint | from 1.21",
        "registryBurst": "count",
        "registryPullQPS": "count",
        "reservedMemory": "list of MemoryReservation | from 1.21",
        "reservedSystemCPUs": "text",
        "resolvConf": "text",
        "rotateCertificates": "flag",
        "runOnce": "flag",
        "runtimeRequestTimeout": "duration",
        "seccompDefault": "flag | from 1.21",
        "serializeImagePulls": "flag",
        "serverCertificateKeyAlgorithm": "encryption algorithm | from 1.38",
        "serverTLSBootstrap": "flag",
        "showHiddenMetricsForVersion": "text",
        "shutdownGracePeriod": "duration",
        "shutdownGracePeriodByPodPriority": "list of ShutdownGracePeriodByPodPriority | from 1.21",
        "shutdownGracePeriodCriticalPods": "duration",
        "singleProcessOOMKill": "flag | from 1.21",
        "staticPodPath": "text",
        "staticPodURL": "text",
        "staticPodURLHeader": "map of list of text",
        "streamingConnectionIdleTimeout": "duration",
        "syncFrequency": "duration",
        "systemCgroups": "text",
        "systemReserved": "map of text",
        "systemReservedCgroup": "text",
        "tlsCertFile": "text",
        "tlsCipherSuites": "list of text",
        "tlsCurvePreferences": "list of number | from 1.21",
        "tlsMinVersion": "text",
        "tlsPrivateKeyFile": "text",
        "topologyManagerPolicy": "text",
        "topologyManagerPolicyOptions": "map of text | from 1.21",
        "topologyManagerScope": "text",
        "tracing": "TracingConfiguration | from 1.21",
        "userNamespaces": "UserNamespaces | from 1.21",
        "volumePluginDir": "text",
        "volumeStatsAggPeriod": "duration",
    },
    "KubeletWebhookAuthentication": {
        "cacheTTL": "duration",
        "enabled": "flag",
    },
    "KubeletWebhookAuthorization": {
        "cacheAuthorizedTTL": "duration",
        "cacheUnauthorizedTTL": "duration",
    },
    "KubeletX509Authentication": {
        "clientCAFile": "text",
    },
    "LoggingConfiguration": {
        "flushFrequency": "duration or nanoseconds | from 1.21",
        "format": "text",
        "options": "FormatOptions | from 1.21",
        "sanitization": "flag | to 1.35",
        "verbosity": "number | from 1.21",
        "vmodule": "list of VModuleItem | from 1.21",
    },
    "MemoryReservation": {
        "limits": "map of quantity",
        "numaNode": "number",
    },
    "MemorySwapConfiguration": {
        "swapBehavior": "text",
    },
    "ShutdownGracePeriodByPodPriority": {
        "priority": "number",
        "shutdownGracePeriodSeconds": "number",
    },
    "TextOptions": {
        "infoBufferSize": "quantity",
        "splitStream": "flag",
    },
    "TracingConfiguration": {
        "endpoint": "text",
        "samplingRatePerMillion": "number",
    },
    "UserNamespaces": {
        "idsPerPod": "number",
    },
    "VModuleItem": {
        "filePattern": "text",
        "verbosity": "number",
    },
    # kube-proxy.
    "ClientConnectionConfiguration": {
        "acceptContentTypes": "text",
        "burst": "number",
        "contentType": "text",
        "kubeconfig": "text",
        "qps": "decimal",
    },
    "DetectLocalConfiguration": {
        "bridgeInterface": "text",
        "interfaceNamePrefix": "text",
    },
    "KubeProxyConfiguration": {
        "bindAddress": "text",
        "bindAddressHardFail": "flag",
        "clientConnection": "ClientConnectionConfiguration",
        "clusterCIDR": "text",
        "configSyncPeriod": "duration",
        "conntrack": "KubeProxyConntrackConfiguration",
        "detectLocal": "DetectLocalConfiguration | from 1.21",
        "detectLocalMode": "text",
        "enableProfiling": "flag",
        "featureGates": "map of flag",
        "healthzBindAddress": "text",
        "hostnameOverride": "text",
        "iptables": "KubeProxyIPTablesConfiguration",
        "ipvs": "KubeProxyIPVSConfiguration",
        "logging": "ProxyLoggingConfiguration | from 1.21",
        "metricsBindAddress": "text",
        "mode": "proxy mode",
        "nftables": "KubeProxyNFTablesConfiguration | from 1.29",
        "nodePortAddresses": "list of text",
        "oomScoreAdj": "number",
        "portRange": "text",
        "showHiddenMetricsForVersion": "text",
        "udpIdleTimeout": "duration | to 1.35",
        "windowsRunAsService": "flag | from 1.21",
        "winkernel": "KubeProxyWinkernelConfiguration",
    },
    "KubeProxyConntrackConfiguration": {
        "maxPerCore": "number",
        "min": "number",
        "tcpBeLiberal": "flag | from 1.21",
        "tcpCloseWaitTimeout": "duration",
        "tcpEstablishedTimeout": "duration",
        "udpStreamTimeout": "duration | from 1.21",
        "udpTimeout": "duration | from 1.21",
    },
    "KubeProxyIPTablesConfiguration": {
        "localhostNodePorts": "flag | from 1.21",
        "masqueradeAll": "flag",
        "masqueradeBit": "number",
        "minSyncPeriod": "duration",
        "syncPeriod": "duration",
    },
    "KubeProxyIPVSConfiguration": {
        "excludeCIDRs": "list of text",
        "minSyncPeriod": "duration",
        "scheduler": "text",
        "strictARP": "flag",
        "syncPeriod": "duration",
        "tcpFinTimeout": "duration",
        "tcpTimeout": "duration",
        "udpTimeout": "duration",
    },
    "KubeProxyNFTablesConfiguration": {
        "masqueradeAll": "flag",
        "masqueradeBit": "number",
        "minSyncPeriod": "duration",
        "syncPeriod": "duration",
    },
    "KubeProxyWinkernelConfiguration": {
        "enableDSR": "flag",
        "forwardHealthCheckVip": "flag | from 1.21",
        "networkName": "text",
        "rootHnsEndpointName": "text | from 1.21",
        "sourceVip": "text",
    },
    "ProxyLoggingConfiguration": {
        "flushFrequency": "duration or nanoseconds",
        "format": "text",
        "options": "FormatOptions",
        "verbosity": "number",
        "vmodule": "list of VModuleItem",
    },
}


# The kinds of configurations, with their API versions.
KINDS: dict[str, str] = {
    "ClusterConfiguration": "kubeadm.k8s.io/v1beta4",
    "InitConfiguration": "kubeadm.k8s.io/v1beta4",
    "JoinConfiguration": "kubeadm.k8s.io/v1beta4",
    "KubeletConfiguration": "kubelet.config.k8s.io/v1beta1",
    "KubeProxyConfiguration": "kubeproxy.config.k8s.io/v1alpha1",
}

_FIELD = re.compile(r"^(?P<type>[^|]+?)(?: \| from 1\.(?P<since>\d+))?(?: \| to 1\.(?P<until>\d+))?$")


class Field(NamedTuple):
    """One field.

    Attributes:
        type: an object of ``TYPES``, a type of ``values``, or "list of" or "map of" one.
        since: the first minor with this field.
        until: the last minor with this field.
    """

    type: str
    since: int
    until: int

    def is_of(self, minor: int | None) -> bool:
        """Whether this minor has the field. If the minor is unknown, the field is accepted."""
        return minor is None or self.since <= minor <= self.until


@functools.cache
def fields(name: str) -> dict[str, Field]:
    """The fields of an object of ``TYPES``."""
    found = {}
    for field, text in TYPES[name].items():
        match = _FIELD.match(text)
        if match is None:
            raise ValueError(f"{name}.{field} is written {text!r}")
        since, until = match["since"] or versions.OLDEST_MINOR, match["until"] or versions.NEWEST_MINOR
        found[field] = Field(match["type"], int(since), int(until))
    return found
