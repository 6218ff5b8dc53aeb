using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Transport;

/// <summary>A gRPC method that the SDK or the worker calls, and how it may be repeated.</summary>
internal sealed class SdkMethod
{
    public SdkMethod(string path)
    {
        var name = path[(path.LastIndexOf('/') + 1)..];
        var isRead = StartsWithAny(name, "Hello", "Get", "List", "Query", "Stream", "WaitFor");

        // The cluster accepts a completion token once, and a worker's report says the same when it is repeated.
        var isFenced = StartsWithAny(name, "Complete", "Abandon", WorkerProtocol.ReportWork);
        Path = path;
        Repetition = isRead ? Repetition.Read : isFenced ? Repetition.Idempotent : Repetition.OnlyIfNotDone;
        IsWorkStream = name == "GetWorkItems";
        Waits = IsWorkStream || StartsWithAny(name, "WaitFor");
        IsOfWorker = isFenced || IsWorkStream || name is "Hello" or "StreamInstanceHistory";
    }

    public string Path { get; }

    public Repetition Repetition { get; }

    public bool IsWorkStream { get; }

    /// <inheritdoc cref="Attempts.Waits"/>
    public bool Waits { get; }

    /// <summary>Whether it goes to the node of the worker's stream. Only that node is watched, and its breakers count results.</summary>
    public bool IsOfWorker { get; }

    private static bool StartsWithAny(string name, params string[] prefixes) =>
        prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
