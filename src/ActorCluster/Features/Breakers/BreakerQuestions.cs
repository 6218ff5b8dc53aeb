using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Peers;

namespace ActorCluster.Breakers;

/// <summary>The numbers travel between nodes.</summary>
internal enum BreakerMove
{
    None,
    Isolate,
    Reset,
}

/// <summary>Lists and moves another member's breakers. That member may have no client address, and the asking one no login.</summary>
internal static class BreakerQuestions
{
    /// <summary>Lists the breakers, or moves one and lists that. A breaker can be isolated before its first call.</summary>
    public static readonly Question<Request, BreakerStatus[]> Control = new("actorcluster-control", TimeSpan.FromSeconds(5));

    /// <summary>For the dashboard: moves a breaker only if it exists.</summary>
    public static readonly Question<Request, Moved> MoveExisting =
        new(Abilities.Address, TimeSpan.FromSeconds(5)) { Flag = nameof(Request.Move) };

    public static void Answer(PeerCalls calls, CircuitBreakers breakers)
    {
        calls.Answer(Control, Move);
        calls.Answer(MoveExisting, request => new Moved(
            breakers.Status().Any(breaker => breaker.Dependency == request.Breaker) ? [.. Move(request).Select(BreakerReport.Of)] : []));

        BreakerStatus[] Move(Request request) => request.Move switch
        {
            BreakerMove.Isolate => [breakers.Isolate(request.Breaker)],
            BreakerMove.Reset => breakers.Reset(request.Breaker) is { } reset ? [reset] : [],
            _ => [.. breakers.Status()],
        };
    }

    /// <summary>Why a move would have no effect now; null if it would have one.</summary>
    public static async Task<string?> FindUnchangedAsync(IPeerCalls peers, NodeId member, BreakerMove move, string name)
    {
        if (move == BreakerMove.None)
        {
            return null;
        }

        var wanted = move == BreakerMove.Isolate ? BreakerState.Isolated : BreakerState.Closed;
        var all = (await peers.AskAsync(member, Control, new(BreakerMove.None, ""))).Value ?? [];
        return all.Any(each => each.Dependency == name && each.State == wanted) ? $"the breaker was {Words.Of(wanted)} already" : null;
    }

    internal sealed record Request(BreakerMove Move, string Breaker);

    internal sealed record Moved(IReadOnlyList<BreakerReport> Breakers);
}

internal sealed record BreakerReport(string Name, string State, string? Reason, int Active, long Succeeded, long Failed, long Refused)
{
    public static BreakerReport Of(BreakerStatus each) =>
        new(each.Dependency, $"{each.State}".ToLowerInvariant(), each.Reason, each.Active, each.Succeeded, each.Failed, each.Refused);
}
