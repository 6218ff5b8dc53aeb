namespace ActorCluster.Client.Hosting;

/// <summary>Marks a host that runs a workflow worker, so that a test clock waits for the worker to connect.</summary>
internal sealed class HostedWorker;
