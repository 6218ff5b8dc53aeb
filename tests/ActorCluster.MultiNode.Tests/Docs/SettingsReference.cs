namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Writes the reference of settings from reference.conf, which has one key a line and each comment above its key.</summary>
internal static class SettingsReference
{
    public static IEnumerable<string> Of(IEnumerable<string> file)
    {
        var lines = file.SkipWhile(line => line != "actorcluster {").Skip(1).Select(line => line.Trim());
        var settings = ReadSection(new Queue<string>(lines), "");
        var general = new Setting("General", "", "", settings.FindAll(setting => setting.Children.Count == 0));
        foreach (var section in settings.Except(general.Children).Prepend(general))
        {
            yield return $"## {section.Path}";
            yield return section.Comment;
            yield return Manual.List(section.Children.SelectMany(Describe));
        }
    }

    private static IEnumerable<string> Describe(Setting setting)
    {
        var fallback = setting.Children.Count > 0 ? "" : $" (`{setting.Value}`)";
        return setting.Children.SelectMany(Describe).Prepend($"**`{setting.Path}`**{fallback}: {setting.Comment}");
    }

    private static List<Setting> ReadSection(Queue<string> lines, string prefix)
    {
        List<Setting> settings = [];
        var comment = "";
        for (var line = lines.Dequeue(); line != "}"; line = lines.Dequeue())
        {
            if (line.StartsWith('#'))
            {
                var isExample = line.StartsWith("#   ", StringComparison.Ordinal);
                comment += isExample ? $" `{line[1..].Trim()}`" : line[1..];
            }
            else if (line.Length > 0)
            {
                var path = prefix + line.Split(' ')[0];
                var value = line.Split(" = ", 2) is [_, var given] ? given : "{}";
                settings.Add(new(path, value, comment.Trim(), line.EndsWith('{') ? ReadSection(lines, $"{path}.") : []));
                comment = "";
            }
        }

        return settings;
    }

    private sealed record Setting(string Path, string Value, string Comment, List<Setting> Children);
}
