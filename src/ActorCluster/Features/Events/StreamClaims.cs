using System.Collections.Immutable;
using ActorCluster.Peers;

namespace ActorCluster.Events;

/// <summary>
/// Gives a slow instance its turn at a busy stream. The winner of a race cannot see the loser, so a client that keeps losing claims the
/// stream with its next load. The loads of other clients' decisions then wait, at every member. Claims are only in memory: the expected
/// version keeps decisions correct if one is lost. Thread-safe.
/// </summary>
internal sealed class StreamClaims(IPeerCalls peers, TimeProvider time)
{
    public static readonly Question<Claim, object> Question = new("actorcluster-stream-claims", TimeSpan.FromSeconds(1));

    private const int MaxClaims = 1000;
    private const int MaxKeyLength = 1000;
    private const int LongestClaimMs = 1000;

    /// <summary>A claim can be renewed while a load waits.</summary>
    private const int MaxWaits = 2;

    private ImmutableDictionary<(string Topic, string Key), (long Decider, DateTimeOffset Until)> _claims =
        ImmutableDictionary<(string Topic, string Key), (long Decider, DateTimeOffset Until)>.Empty;

    /// <summary>Waits while another client has claimed the stream. If the claim has a time, it then holds at all members.</summary>
    public async ValueTask AdmitAsync(Claim own, CancellationToken cancellation)
    {
        for (var waits = 0; waits < MaxWaits && TimeLeftOfOther(own) is { Ticks: > 0 } left; waits++)
        {
            await Task.Delay(left + TimeSpan.FromMilliseconds(1), time, cancellation);
        }

        if (own is { Ms: > 0, Key.Length: <= MaxKeyLength })
        {
            Note(own);

            // A silent member must not delay the load.
            peers.AskOthersAsync(Question, own).Observe("the claim of a stream");
        }
    }

    /// <returns>No response.</returns>
    public object? Note(Claim claim)
    {
        var now = time.GetUtcNow();
        var until = now.AddMilliseconds(Math.Min(claim.Ms, LongestClaimMs));
        ImmutableInterlocked.Update(ref _claims, known =>
        {
            var running = known.RemoveRange(known.Where(each => each.Value.Until <= now).Select(each => each.Key));
            return running.Count < MaxClaims ? running.SetItem((claim.Topic, claim.Key), (claim.Decider, until)) : running;
        });
        return null;
    }

    /// <summary>The limit also holds if the clock has gone back.</summary>
    private TimeSpan TimeLeftOfOther(Claim own)
    {
        if (!Volatile.Read(ref _claims).TryGetValue((own.Topic, own.Key), out var known) || known.Decider == own.Decider)
        {
            return TimeSpan.Zero;
        }

        var left = known.Until - time.GetUtcNow();
        return left.TotalMilliseconds > LongestClaimMs ? TimeSpan.Zero : left;
    }

    /// <param name="Topic">The stream's topic.</param>
    /// <param name="Key">The stream's key.</param>
    /// <param name="Decider">Names the client.</param>
    /// <param name="Ms">How long other clients wait; 0 for a load that claims nothing.</param>
    internal sealed record Claim(string Topic, string Key, long Decider, int Ms);
}
