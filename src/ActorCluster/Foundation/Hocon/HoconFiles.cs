namespace ActorCluster.Hocon;

/// <summary>Finds and reads files: the outermost one, and those that it includes.</summary>
internal sealed class HoconFiles
{
    private int _includes;

    /// <summary>Reads the outermost file.</summary>
    /// <exception cref="HoconException">It cannot be read, or is no text.</exception>
    public static HoconSource Read(string path)
    {
        try
        {
            return ReadText(Path.GetFullPath(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new HoconException($"the configuration file {path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>
    /// Reads what an include stands for: nothing where the file is missing and may be. A name without an extension also means the .json and
    /// .conf files of that name, as the specification has it.
    /// </summary>
    /// <exception cref="HoconException">The file is missing and required, or cannot be read.</exception>
    public IEnumerable<HoconSource> Find(HoconInclude include)
    {
        if (++_includes > HoconLimits.Includes)
        {
            throw include.Place.Error($"more than {HoconLimits.Includes} files are included");
        }

        var path = FullPath(include);
        string[] names = Path.HasExtension(path) ? [path]
            : [.. Directory.Exists(path) ? [] : new[] { path }, path + ".json", path + ".conf"];
        var found = names.Select(name => TryRead(name, include)).OfType<HoconSource>().ToList();
        if (found.Count == 0 && Directory.Exists(path))
        {
            throw include.Place.Error($"the folder {path} cannot be included: name each file");
        }

        if (found.Count == 0 && include.Name.Contains('*'))
        {
            throw include.Place.Error($"'{include.Name}' cannot be a pattern: name each file");
        }

        return found.Count == 0 && include.IsRequired
            ? throw include.Place.Error($"the file {path} is required, but there is none")
            : found;
    }

    private static string FullPath(HoconInclude include)
    {
        try
        {
            var folder = Path.GetDirectoryName(include.Place.Source.Path);
            return folder is null && !Path.IsPathFullyQualified(include.Name)
                ? throw include.Place.Error($"this text is in no file, so that '{include.Name}' is in no folder; include a full path")
                : Path.GetFullPath(include.Name, folder ?? Path.GetPathRoot(include.Name)!);
        }
        catch (ArgumentException e)
        {
            throw include.Place.Error($"'{include.Name}' is no file name: {e.Message}", e);
        }
    }

    private static HoconSource? TryRead(string path, HoconInclude include)
    {
        try
        {
            return ReadText(path);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException || (path.Contains('*') && !Path.Exists(path)))
        {
            // Windows reports a pattern as an invalid name, not as a missing file.
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw include.Place.Error($"the file {path} cannot be included: {e.Message}", e);
        }
    }

    private static HoconSource ReadText(string path)
    {
        // No more than a settings file has: the path may lead to a device, or to a file of another kind.
        using var file = File.OpenRead(path);
        var bytes = GC.AllocateUninitializedArray<byte>(HoconLimits.Length + 1);
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return length > HoconLimits.Length
            ? throw new HoconException($"{path} is larger than {HoconLimits.Length >> 20} MiB; is it a settings file?")
            : HoconText.Read(path, new MemoryStream(bytes, 0, length));
    }
}
