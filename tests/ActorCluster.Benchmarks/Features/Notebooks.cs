using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Features;

[Topic("notes")]
internal sealed record Noted(string Text);

internal sealed record Notebook(int Length)
{
    public static Notebook Create(Noted noted) => new(noted.Text.Length);

    public Notebook Apply(Noted noted) => new(Length + noted.Text.Length);
}

/// <summary>In the style of a domain model: JSON cannot show its state.</summary>
internal sealed class PrivateNotebook
{
    private const int MaxRecent = 10;

    private readonly List<int> _recent = [];

    public int Length { get; private set; }

    public void Apply(Noted noted)
    {
        Length += noted.Text.Length;
        _recent.Add(noted.Text.Length);
        if (_recent.Count > MaxRecent)
        {
            _recent.RemoveAt(0);
        }
    }
}
