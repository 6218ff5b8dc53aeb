namespace ActorCluster.Core.Formats;

/// <summary>
/// The table of the log's formats. A format adds <see cref="LogKind">kinds of operations</see> or changes rules. From
/// <see cref="CheckedOutcomes"/> on, an entry records the members' agreement on a format, and the entries after it follow its rules.
/// </summary>
internal static class LogFormat
{
    /// <summary>The operations of keys, leases, users, events and sagas.</summary>
    public const int First = 1;

    /// <summary>Adds the leases and journals of Akka.NET's actors.</summary>
    public const int Actors = 2;

    /// <summary>Adds <see cref="LogKind.LongTxn"/>.</summary>
    public const int LongTxns = 3;

    /// <summary>Adds <see cref="LogKind.Format4Receive"/>.</summary>
    public const int ShortScans = 4;

    /// <summary>Adds <see cref="LogKind.Receive"/>.</summary>
    public const int StandIns = 5;

    /// <summary>Release 0.6: adds workflows, spaces, schedules and Kafka. Repeated events are compared.</summary>
    public const int CheckedOutcomes = 6;

    /// <summary>Release 0.7: workflows and consumer groups stay right while an application's code changes.</summary>
    public const int SafeDeployments = 7;

    /// <summary>Release 0.8: adds archives, paused spaces and flow control for workflows.</summary>
    public const int Archives = 8;

    /// <summary>Release 0.9: a cancel waits for running activities, and limits follow the running workers.</summary>
    public const int RunningWork = 9;

    /// <summary>Release 0.10: services own their names, and a workflow keeps the defaults that it began with.</summary>
    public const int Services = 10;

    /// <summary>Release 0.11: refusals are declared, and work whose result is lost becomes a problem.</summary>
    public const int DeclaredOutcomes = 11;

    /// <summary>Release 0.12: the safe rules are every service's only rules.</summary>
    public const int SafeRules = 12;

    /// <summary>Release 0.13, which has the operations and rules of <see cref="SafeRules"/> so far.</summary>
    public const int ThreeCopies = 13;

    /// <summary>
    /// The latest format of the release before this. Every running member must know it, and the data keeps it until somebody needs more.
    /// </summary>
    public const int Minimum = SafeRules;

    /// <summary>The latest format that this release can apply. It is also the minor number of the version.</summary>
    public const int Known = ThreeCopies;

    /// <summary>The formats on which an entry can record an agreement.</summary>
    public static IEnumerable<int> Recorded => Enumerable.Range(CheckedOutcomes, Known - CheckedOutcomes + 1);

    /// <summary>The first format that has a kind.</summary>
    public static int ThatAdded(int kind) => kind switch
    {
        >= LogKind.AgreeOnThreeCopies => ThreeCopies,
        >= LogKind.AgreeOnSafeRules => SafeRules,
        >= LogKind.AgreeOnDeclaredOutcomes => DeclaredOutcomes,
        >= LogKind.AgreeOnServices => Services,
        >= LogKind.AgreeOnRunningWork => RunningWork,
        >= LogKind.AgreeOnArchives => Archives,
        >= LogKind.AgreeOnSafeDeployments => SafeDeployments,
        >= LogKind.AgreeOnCheckedOutcomes => CheckedOutcomes,
        LogKind.Receive => StandIns,
        LogKind.Format4Receive => ShortScans,
        LogKind.LongTxn => LongTxns,
        LogKind.Actors => Actors,
        _ => First,
    };

    /// <summary>The kind that records the members' agreement on a format.</summary>
    public static int AgreementOn(int format) => format switch
    {
        CheckedOutcomes => LogKind.AgreeOnCheckedOutcomes,
        SafeDeployments => LogKind.AgreeOnSafeDeployments,
        Archives => LogKind.AgreeOnArchives,
        RunningWork => LogKind.AgreeOnRunningWork,
        Services => LogKind.AgreeOnServices,
        DeclaredOutcomes => LogKind.AgreeOnDeclaredOutcomes,
        SafeRules => LogKind.AgreeOnSafeRules,
        ThreeCopies => LogKind.AgreeOnThreeCopies,
        _ => throw new ArgumentOutOfRangeException(nameof(format), format, "no entry records this format"),
    };
}
