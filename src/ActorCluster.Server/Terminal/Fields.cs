namespace ActorCluster.Server.Terminal;

/// <summary>Prints the fields of one thing, a line each.</summary>
internal static class Fields
{
    private const int NameWidth = 10;

    /// <summary>Leaves out those without a value.</summary>
    public static void Print(params (string Name, string? Value)[] fields)
    {
        foreach (var (name, value) in fields.Where(each => !string.IsNullOrEmpty(each.Value)))
        {
            Stdio.Out.WriteLine($"{name,-NameWidth} {PlainText.OneLine(value!).TrimEnd()}");
        }
    }
}
