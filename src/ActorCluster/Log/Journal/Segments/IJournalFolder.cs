namespace ActorCluster.Journal.Segments;

/// <summary>
/// The files of one persistence ID: its segments, and the file <see cref="JournalMark.Name"/>. Every method blocks, and throws
/// <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> if the disk fails.
/// </summary>
internal interface IJournalFolder
{
    string Path { get; }

    IReadOnlyList<string> Names();

    /// <returns>Null if there is no such file.</returns>
    Stream? Read(string name);

    /// <summary>Opens a file, or creates it. Its name is on disk when this returns.</summary>
    IJournalFile Open(string name);

    /// <summary>The new name is on disk when this returns.</summary>
    /// <returns>False if there is no such file.</returns>
    bool Rename(string from, string to);

    /// <summary>The file is gone from the disk when this returns.</summary>
    void Delete(string name);
}

/// <summary>A file that is being written. A power failure may keep any part of the changes since the last flush.</summary>
internal interface IJournalFile : IDisposable
{
    void Write(ReadOnlySpan<byte> bytes, long position);

    void Truncate(long length);

    void Flush();
}
