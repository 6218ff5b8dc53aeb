namespace ActorCluster.Telemetry;

/// <summary>How a client's request ended.</summary>
internal enum RequestOutcome
{
    /// <summary>It was done.</summary>
    Ok,

    /// <summary>The request was wrong, or what it names is not as it says.</summary>
    Refused,

    /// <summary>The node could not do it, or does not know whether it was done.</summary>
    Failed,

    /// <summary>The client went away first.</summary>
    Canceled,
}

/// <summary>How long the requests at one interface take, by outcome. Safe for use by many threads at once.</summary>
internal sealed class RequestDurations
{
    private readonly DurationHistogram[] _byOutcome = [.. Enum.GetValues<RequestOutcome>().Select(_ => new DurationHistogram())];

    public DurationHistogram this[RequestOutcome outcome] => _byOutcome[(int)outcome];
}
