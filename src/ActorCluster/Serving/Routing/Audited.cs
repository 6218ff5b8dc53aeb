namespace ActorCluster.Routing;

/// <summary>What the audit trail records of a route or of a Kafka API. Logins and denials are recorded for all of them.</summary>
internal sealed class Audited
{
    /// <summary>The query parameter that every HTTP route with an <see cref="Action"/> takes.</summary>
    public const string ReasonParameter = "reason";

    private Audited()
    {
    }

    /// <summary>A read, or an application's ordinary work.</summary>
    public static Audited No { get; } = new();

    /// <summary>Mostly ordinary work. Only the operations that <see cref="IOperationSet.Describe"/> names get a record.</summary>
    public static Audited ByOperations { get; } = new();

    public string? Action { get; private init; }

    public bool IsBesideLog { get; private init; }

    /// <summary>
    /// A change by a command, whose record commits with it. The target is the values in the route's path, unless
    /// <see cref="IOperationSet.Describe"/> names one.
    /// </summary>
    public static Audited As(string action) => new() { Action = action };

    /// <summary>An action that is no command, such as a backup. Its record is stored before it begins, and completed after it.</summary>
    public static Audited BesideLog(string action) => new() { Action = action, IsBesideLog = true };
}
