using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Stores a table's parked streams among the projections, whose only text column is the name. A stream takes a few rows named
/// <c>#parked/ID/PART/TEXT</c>, whose texts join to the key in hexadecimal, a slash and the URL-encoded error. Every database can store
/// that, also if the key's own characters are the cause. The rows' owner is the table, their time the ID, and their position the part.
/// </summary>
internal sealed class ParkedRows(string table)
{
    private const int PartLength = 160;

    private readonly Guid _table = new(SHA256.HashData(Encoding.UTF8.GetBytes(table)).AsSpan(0, 16));

    public async Task<List<ParkedStream>> ReadAsync(DbContext db, CancellationToken cancellation)
    {
        var rows = await All(db).ToListAsync(cancellation).ConfigureAwait(false);
        var streams = rows.OrderBy(row => row.Position).GroupBy(row => row.PublishedAtUnixMs).Select(parts =>
        {
            var fields = string.Concat(parts.Select(part => part.Name.Split('/', 4)[3])).Split('/', 2);
            return new ParkedStream(Encoding.UTF8.GetString(Convert.FromHexString(fields[0])), WebUtility.UrlDecode(fields[1]));
        });
        return [.. streams.OrderBy(stream => stream.Key, StringComparer.Ordinal)];
    }

    public async Task AddAsync(DbContext db, ParkedStream stream, CancellationToken cancellation)
    {
        var id = IdOf(stream.Key);
        var text = $"{Convert.ToHexString(Encoding.UTF8.GetBytes(stream.Key))}/{WebUtility.UrlEncode(stream.Error)}";
        foreach (var (index, part) in text.Chunk(PartLength).Index())
        {
            var name = $"#parked/{id:x16}/{index}/{new string(part)}";
            await db.InsertAsync(new ProjectionRow { Name = name, Owner = _table, Position = index, PublishedAtUnixMs = id }, cancellation);
        }
    }

    public async Task RemoveAsync(DbContext db, IEnumerable<string> keys, CancellationToken cancellation)
    {
        var ids = keys.Select(IdOf).ToList();
        if (ids.Count > 0)
        {
            await All(db).Where(row => ids.Contains(row.PublishedAtUnixMs!.Value)).ExecuteDeleteAsync(cancellation);
        }
    }

    public Task ClearAsync(DbContext db, CancellationToken cancellation) => All(db).ExecuteDeleteAsync(cancellation);

    private long IdOf(string key) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{table}\0{key}")));

    private IQueryable<ProjectionRow> All(DbContext db) => db.Rows<ProjectionRow>().Where(row => row.Owner == _table);
}
