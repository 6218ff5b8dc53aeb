using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Tells every relay which rows the cluster has accepted in the last batch.</summary>
/// <param name="Runs">The IDs. A missing ID between two runs may belong to a transaction that has yet to commit.</param>
/// <param name="Checksum">Of the rows' nonces.</param>
internal sealed record BatchMarker(IReadOnlyList<BatchMarker.Run> Runs, long Checksum)
{
    public static BatchMarker Of(IReadOnlyList<OutboxRow> rows)
    {
        List<Run> runs = [];
        foreach (var row in rows.OrderBy(row => row.Id))
        {
            if (runs is [.., var last] && last.First + last.Count == row.Id)
            {
                runs[^1] = last with { Count = last.Count + 1 };
            }
            else
            {
                runs.Add(new(row.Id, 1));
            }
        }

        return new(runs, ChecksumOf(rows.Select(row => row.Nonce)));
    }

    public static long ChecksumOf(IEnumerable<long> nonces) => nonces.Aggregate(0L, (sum, nonce) => sum ^ nonce);

    public static BatchMarker Parse(Bytes value) => JsonSerializer.Deserialize<BatchMarker>(value.Span, JsonSerializerOptions.Web)!;

    public Bytes ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web);

    /// <summary>Consecutive IDs.</summary>
    public readonly record struct Run(long First, int Count);
}
