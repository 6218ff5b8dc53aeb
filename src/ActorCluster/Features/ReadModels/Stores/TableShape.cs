namespace ActorCluster.ReadModels.Stores;

/// <summary>A table that the node reads and writes by its primary key. A row is an array with a value for each column.</summary>
/// <param name="Name">The table.</param>
/// <param name="Columns">With the types TEXT, INTEGER, REAL, DECIMAL or BLOB.</param>
/// <param name="Key">The places of the columns of the primary key.</param>
internal sealed record TableShape(string Name, IReadOnlyList<(string Name, string Type)> Columns, int[] Key)
{
    public int[] All { get; } = [.. Enumerable.Range(0, Columns.Count)];
}

/// <summary>Compares rows by some of their columns.</summary>
internal sealed class RowComparer(int[] columns) : IEqualityComparer<object?[]>
{
    public bool Equals(object?[]? x, object?[]? y)
    {
        foreach (var column in columns)
        {
            if (!Equals(x![column], y![column]))
            {
                return false;
            }
        }

        return true;
    }

    public int GetHashCode(object?[] row)
    {
        var hash = default(HashCode);
        foreach (var column in columns)
        {
            hash.Add(row[column]);
        }

        return hash.ToHashCode();
    }
}
