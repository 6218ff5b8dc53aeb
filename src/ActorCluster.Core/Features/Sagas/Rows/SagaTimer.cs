namespace ActorCluster.Core.Sagas.Rows;

/// <summary>A position among the sagas' timers. The leader forgets a saga that only waits, and finds it here when it is due.</summary>
internal readonly record struct SagaTimer(long DueUnixMs, string Id = "")
{
    /// <summary>The due time of the sagas that a new leader must read at once.</summary>
    public const long AtOnce = 0;

    public static readonly SagaTimer None = new(long.MaxValue);

    /// <summary>Whether no step is calling or about to retry, so that no leader can have a call in flight.</summary>
    public static bool OnlyWaits(SagaState saga) => FlowRules.OpenSteps(saga).All(open => open.Wait != SagaWait.None);

    public static long DueOf(SagaState saga) => saga switch
    {
        { IsEnded: true } => long.MaxValue,
        _ => OnlyWaits(saga) ? Math.Max(AtOnce, FlowRules.IdleUntil(saga)) : AtOnce,
    };

    public SagaTimer OrEarlier(SagaTimer other) =>
        other.DueUnixMs < DueUnixMs || (other.DueUnixMs == DueUnixMs && string.CompareOrdinal(other.Id, Id) < 0) ? other : this;
}

/// <summary>Asks for the sagas whose timers lie between a position and a time, both inclusive.</summary>
internal sealed record DueSagasQuery(SagaTimer From, long UntilUnixMs, int Limit) : SagaFeedQuery;

internal sealed record DueSagas(IReadOnlyList<string> Ids, SagaTimer Next) : QueryResult;
